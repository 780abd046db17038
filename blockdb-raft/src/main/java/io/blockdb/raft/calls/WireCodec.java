package io.blockdb.raft.calls;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the arguments and results of {@link Calls}. Decoding is driven by the declared type, so the sender cannot
 * choose which class is instantiated.
 *
 * <p>Every value begins with 0 for null and 1 otherwise. A record is encoded as its number of components, followed by
 * the components. A sealed interface is the simple name of the implementing record, followed by that record. An enum is
 * its name, an optional is its value or null, and a list is its size followed by its items. Members of different
 * releases call each other, so a released method and its records must never change.
 */
public final class WireCodec {
    private static final ClassValue<RecordComponent[]> COMPONENTS = new ClassValue<>() {
        @Override
        protected RecordComponent[] computeValue(Class<?> type) {
            RecordComponent[] components = type.getRecordComponents();
            for (RecordComponent component : components) {
                component.getAccessor().setAccessible(true);
            }
            return components;
        }
    };

    private static final ClassValue<Constructor<?>> CONSTRUCTORS = new ClassValue<>() {
        @Override
        protected Constructor<?> computeValue(Class<?> type) {
            try {
                Constructor<?> constructor = type.getDeclaredConstructor(Arrays.stream(COMPONENTS.get(type))
                        .map(RecordComponent::getType)
                        .toArray(Class<?>[]::new));
                constructor.setAccessible(true);
                return constructor;
            } catch (NoSuchMethodException e) {
                throw new IllegalStateException(e);
            }
        }
    };

    private static final Map<Type, ScalarCodec<?>> PLAIN = Map.ofEntries(
            Map.entry(
                    boolean.class,
                    new ScalarCodec<>(Boolean.class, (out, value) -> out.u8(value ? 1 : 0), in -> in.u8() == 1)),
            Map.entry(int.class, new ScalarCodec<>(Integer.class, ByteWriter::i32, ByteReader::i32)),
            Map.entry(long.class, new ScalarCodec<>(Long.class, ByteWriter::i64, ByteReader::i64)),
            plain(Boolean.class, (out, value) -> out.u8(value ? 1 : 0), in -> in.u8() == 1),
            plain(Integer.class, ByteWriter::i32, ByteReader::i32),
            plain(Long.class, ByteWriter::i64, ByteReader::i64),
            plain(String.class, ByteWriter::text, ByteReader::text),
            plain(BigDecimal.class, (out, number) -> out.text(number.toString()), in -> new BigDecimal(in.text())),
            plain(byte[].class, ByteWriter::sized, ByteReader::sized),
            plain(TableName.class, (out, table) -> out.text(table.toString()), in -> TableName.of(in.text())),
            plain(Hash.class, (out, hash) -> out.sized(hash.toBytes()), in -> Hash.of(in.sized())),
            plain(LedgerId.class, (out, id) -> out.sized(id.toBytes()), in -> LedgerId.of(in.sized())));

    private interface Decoder<T> {
        T read(ByteReader in) throws CorruptionException;
    }

    private record ScalarCodec<T>(Class<T> type, BiConsumer<ByteWriter, T> encoder, Decoder<T> decoder) {
        void write(ByteWriter out, Object value) {
            encoder.accept(out, type.cast(value));
        }
    }

    private WireCodec() {}

    private static <T> Map.Entry<Type, ScalarCodec<?>> plain(
            Class<T> type, BiConsumer<ByteWriter, T> encoder, Decoder<T> decoder) {
        return Map.entry(type, new ScalarCodec<>(type, encoder, decoder));
    }

    public static void write(ByteWriter out, Type type, @Nullable Object value) {
        out.u8(value == null ? 0 : 1);
        if (value == null) {
            return;
        }
        ScalarCodec<?> codec = PLAIN.get(type);
        if (codec != null) {
            codec.write(out, value);
        } else if (value instanceof List<?> list) {
            out.varint(list.size());
            list.forEach(item -> write(out, ((ParameterizedType) type).getActualTypeArguments()[0], item));
        } else if (value instanceof Optional<?> optional) {
            write(out, ((ParameterizedType) type).getActualTypeArguments()[0], optional.orElse(null));
        } else if (value instanceof Enum<?> constant) {
            out.text(constant.name());
        } else if (value instanceof Record) {
            writeRecord(((Class<?>) type).isSealed() ? out.text(value.getClass().getSimpleName()) : out, value);
        } else {
            throw new IllegalStateException("no bytes are defined for " + type);
        }
    }

    private static void writeRecord(ByteWriter out, Object value) {
        RecordComponent[] components = COMPONENTS.get(value.getClass());
        out.u8(components.length);
        try {
            for (RecordComponent component : components) {
                write(out, component.getGenericType(), component.getAccessor().invoke(value));
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    public static @Nullable Object read(ByteReader in, Type type) throws CorruptionException {
        if (in.u8() == 0) {
            return null;
        }
        ScalarCodec<?> codec = PLAIN.get(type);
        if (codec != null) {
            return codec.decoder.read(in);
        }
        if (type instanceof ParameterizedType optional && optional.getRawType().equals(Optional.class)) {
            return Optional.ofNullable(read(in, optional.getActualTypeArguments()[0]));
        }
        if (type instanceof ParameterizedType list) {
            List<@Nullable Object> items = new ArrayList<>();
            for (long left = in.varint(); left > 0; left--) {
                items.add(read(in, list.getActualTypeArguments()[0]));
            }
            return items;
        }
        Class<?> declared = (Class<?>) type;
        if (declared.isRecord()) {
            return readRecord(in, declared);
        }
        String name = in.text();
        if (declared.isEnum()) {
            return Arrays.stream(declared.getEnumConstants())
                    .filter(constant -> ((Enum<?>) constant).name().equals(name))
                    .findAny()
                    .orElseThrow(() -> unknown(in, name));
        }
        return readRecord(
                in,
                records(declared)
                        .filter(each -> each.getSimpleName().equals(name))
                        .findAny()
                        .orElseThrow(() -> unknown(in, name)));
    }

    private static Stream<Class<?>> records(Class<?> type) {
        return type.isRecord()
                ? Stream.of(type)
                : Arrays.stream(type.getPermittedSubclasses()).flatMap(WireCodec::records);
    }

    private static Object readRecord(ByteReader in, Class<?> type) throws CorruptionException {
        RecordComponent[] components = COMPONENTS.get(type);
        if (in.u8() != components.length) {
            throw unknown(in, "this form of " + type.getSimpleName());
        }
        @Nullable Object[] values = new Object[components.length];
        for (int i = 0; i < values.length; i++) {
            values[i] = read(in, components[i].getGenericType());
        }
        try {
            return CONSTRUCTORS.get(type).newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new CorruptionException("a call between members", 0, 0, type.getSimpleName() + " is not valid", e);
        }
    }

    private static CorruptionException unknown(ByteReader in, String what) {
        return in.corrupt(0, "this member does not know " + what + ": update it");
    }
}
