package io.blockdb.settings;

import io.blockdb.io.UserPath;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The common {@link SettingType}s, and factories for them. */
public final class SettingTypes {
    /** The type of boolean settings. */
    public static final SettingType<Boolean> TRUE_OR_FALSE = new BooleanType();

    /** The type of a TCP port, which may also be 0. */
    public static final SettingType<Integer> TCP_PORT = new WholeType("a port", "PORT", 0, 65_535);

    /** The type that accepts any string. */
    public static final SettingType<String> ANY_TEXT = new AnyTextType();

    /** The type of a path to a file or directory, which need not exist. */
    public static final SettingType<Path> PATH = new PathType();

    /** The type of an optional path, for which {@code ""} means none. */
    public static final SettingType<Optional<Path>> PATH_OR_NONE = orNone(PATH);

    public static final int KB = 1 << 10;
    public static final int MB = 1 << 20;
    public static final long GB = 1L << 30;
    public static final long TB = 1L << 40;

    private SettingTypes() {}

    /** Returns the type of an integer from {@code min} to {@code max}, inclusive. */
    public static SettingType<Integer> whole(int min, int max) {
        return new WholeType("a whole number", "N", min, max);
    }

    /**
     * Returns the type of a size from {@code min} to {@code max} bytes, written as a number or as text such as
     * {@code "64MB"}.
     */
    public static SettingType<Long> size(long min, long max) {
        return new SizeType(min, max, false);
    }

    /** Returns a size type that parses like {@link #size}, but formats values as a plain number of bytes. */
    public static SettingType<Long> sizeInBytes(long min, long max) {
        return new SizeType(min, max, true);
    }

    /** Returns a size type whose values are {@code int}s, for data that must fit into an array. */
    public static SettingType<Integer> smallSize(int min, int max) {
        return new SmallSizeType(size(min, max));
    }

    /**
     * Returns the type of a duration from {@code min} to {@code max}, written with a unit, such as {@code "30s"} or
     * {@code "500ms"}.
     */
    public static SettingType<Duration> time(Duration min, Duration max) {
        return new TimeType(min, max, null);
    }

    /**
     * Returns a duration type that also accepts a plain number of {@code unit}s. Exact multiples of the unit are
     * formatted as such a number.
     */
    public static SettingType<Duration> time(Duration min, Duration max, Duration unit) {
        return new TimeType(min, max, unit);
    }

    /** Returns the type of an enum's constants, each written as its {@code toString}. */
    public static <E extends Enum<E>> SettingType<E> word(Class<E> type) {
        return new WordType<>(List.of(type.getEnumConstants()));
    }

    /** Returns a type whose values are parsed by {@code parser}, and formatted by their {@code toString}. */
    public static <T> SettingType<T> parsed(String expected, Function<String, Optional<T>> parser) {
        return new ParsedType<>(expected, parser);
    }

    /** Returns the type of strings that satisfy {@code test}. */
    public static SettingType<String> text(String expected, Predicate<String> test) {
        return new TestedType(expected, test);
    }

    /** Returns an optional variant of a type that is written as a string. The empty string means none. */
    public static <T> SettingType<Optional<T>> orNone(SettingType<T> type) {
        return new OptionalType<>(type);
    }

    /**
     * Returns the type of a list whose elements {@code parser} parses. It is written as a TOML array, or as
     * comma-separated text.
     */
    public static <T> SettingType<List<T>> list(String expected, Function<String, Optional<T>> parser) {
        return new ListType<>(expected, parser);
    }

    private record BooleanType() implements SettingType<Boolean> {
        @Override
        public String expected() {
            return "true or false";
        }

        @Override
        public Optional<Boolean> parse(String text) {
            return switch (text.toLowerCase(Locale.ROOT)) {
                case "true" -> Optional.of(true);
                case "false" -> Optional.of(false);
                default -> Optional.empty();
            };
        }

        @Override
        public Optional<Boolean> fromFile(Object value) {
            return value instanceof Boolean given ? Optional.of(given) : Optional.empty();
        }

        @Override
        public Object toFile(Boolean value) {
            return value;
        }
    }

    private record WholeType(String noun, String label, int min, int max) implements SettingType<Integer> {
        @Override
        public String expected() {
            return noun + " from " + min + " to " + max;
        }

        @Override
        public Optional<Integer> parse(String text) {
            return text.matches("-?[0-9]{1,18}") ? fromFile(Long.parseLong(text)) : Optional.empty();
        }

        @Override
        public Optional<Integer> fromFile(Object value) {
            return value instanceof Long number && number >= min && number <= max
                    ? Optional.of(number.intValue())
                    : Optional.empty();
        }

        @Override
        public Object toFile(Integer value) {
            return value.longValue();
        }
    }

    private record SizeType(long min, long max, boolean inBytes) implements SettingType<Long> {
        @Override
        public String expected() {
            return (inBytes ? "a size from " : "a size such as \"64MB\", from ") + Quantities.bytesText(min) + " to "
                    + Quantities.bytesText(max);
        }

        @Override
        public Optional<Long> parse(String text) {
            Optional<Long> bytes = Quantities.bytes(text);
            return bytes.isPresent() ? fromFile(bytes.get()) : bytes;
        }

        @Override
        public Optional<Long> fromFile(Object value) {
            if (value instanceof Long bytes) {
                return bytes >= min && bytes <= max ? Optional.of(bytes) : Optional.empty();
            }
            return SettingType.super.fromFile(value);
        }

        @Override
        public Object toFile(Long value) {
            return inBytes ? value : Quantities.bytesText(value);
        }

        @Override
        public String label() {
            return "SIZE";
        }
    }

    private record SmallSizeType(SettingType<Long> size) implements SettingType<Integer> {
        @Override
        public String expected() {
            return size.expected();
        }

        @Override
        public Optional<Integer> parse(String text) {
            return fromFile(text);
        }

        @Override
        public Optional<Integer> fromFile(Object value) {
            Optional<Long> bytes = size.fromFile(value);
            return bytes.isPresent() ? Optional.of(bytes.get().intValue()) : Optional.empty();
        }

        @Override
        public Object toFile(Integer value) {
            return size.toFile(value.longValue());
        }
    }

    private record TimeType(
            Duration min, Duration max, @Nullable Duration unit) implements SettingType<Duration> {
        @Override
        public String expected() {
            String range = Quantities.timeText(min) + " to " + Quantities.timeText(max);
            return unit == null
                    ? "a time such as \"30s\", from " + range
                    : "a time from " + range + " (a number alone is " + Quantities.unitName(unit) + ")";
        }

        @Override
        public Optional<Duration> parse(String text) {
            Optional<Duration> time = Quantities.time(text, unit);
            return time.isPresent()
                            && time.get().compareTo(min) >= 0
                            && time.get().compareTo(max) <= 0
                    ? time
                    : Optional.empty();
        }

        @Override
        public Optional<Duration> fromFile(Object value) {
            return value instanceof String || value instanceof Long ? parse(value.toString()) : Optional.empty();
        }

        @Override
        public Object toFile(Duration value) {
            if (unit != null && value.toNanos() % unit.toNanos() == 0) {
                return value.toNanos() / unit.toNanos();
            }
            return Quantities.timeText(value);
        }

        @Override
        public String label() {
            if (unit == null) {
                return "TIME";
            }
            return unit.toMillis() == 1 ? "MS" : Quantities.unitName(unit).toUpperCase(Locale.ROOT);
        }
    }

    private record WordType<E>(List<E> constants) implements SettingType<E> {
        @Override
        public String expected() {
            List<String> words = new ArrayList<>();
            for (E constant : constants) {
                words.add("\"" + constant + "\"");
            }
            return words.size() == 2 ? String.join(" or ", words) : "one of " + String.join(", ", words);
        }

        @Override
        public Optional<E> parse(String text) {
            for (E constant : constants) {
                if (constant.toString().equals(text)) {
                    return Optional.of(constant);
                }
            }
            return Optional.empty();
        }
    }

    private record AnyTextType() implements SettingType<String> {
        @Override
        public String expected() {
            return "text";
        }

        @Override
        public Optional<String> parse(String text) {
            return Optional.of(text);
        }
    }

    private record TestedType(String expected, Predicate<String> test) implements SettingType<String> {
        @Override
        public Optional<String> parse(String text) {
            return test.test(text) ? Optional.of(text) : Optional.empty();
        }
    }

    private record ParsedType<T>(String expected, Function<String, Optional<T>> parser) implements SettingType<T> {
        @Override
        public Optional<T> parse(String text) {
            return parser.apply(text);
        }
    }

    private record PathType() implements SettingType<Path> {
        @Override
        public String expected() {
            return "the name of a file or directory";
        }

        @Override
        public Optional<Path> parse(String text) {
            return text.isBlank() ? Optional.empty() : Optional.of(UserPath.of(text));
        }
    }

    /**
     * The type of an optional value. In the result of {@link #parse}, the outer {@code Optional} is empty for invalid
     * text, and the inner one for no value.
     */
    private record OptionalType<T>(SettingType<T> type) implements SettingType<Optional<T>> {
        @Override
        public String expected() {
            return type.expected() + ", or \"\"";
        }

        @Override
        public Optional<Optional<T>> parse(String text) {
            Optional<T> value = text.isEmpty() ? Optional.empty() : type.parse(text);
            return text.isEmpty() || value.isPresent() ? Optional.of(value) : Optional.empty();
        }

        @Override
        public Object toFile(Optional<T> value) {
            return value.isPresent() ? type.toFile(value.get()) : "";
        }

        @Override
        public String label() {
            return type instanceof PathType ? "FILE" : type.label();
        }
    }

    private record ListType<T>(String expected, Function<String, Optional<T>> parser) implements SettingType<List<T>> {
        @Override
        public Optional<List<T>> parse(String text) {
            return fromFile(text.isBlank() ? List.of() : List.of(text.strip().split("\\s*,\\s*", -1)));
        }

        @Override
        public Optional<List<T>> fromFile(Object value) {
            if (!(value instanceof List<?> words)) {
                return SettingType.super.fromFile(value);
            }
            List<T> values = new ArrayList<>();
            for (Object word : words) {
                Optional<T> parsed = word instanceof String text ? parser.apply(text) : Optional.empty();
                if (parsed.isEmpty()) {
                    return Optional.empty();
                }
                values.add(parsed.get());
            }
            return Optional.of(List.copyOf(values));
        }

        @Override
        public Object toFile(List<T> values) {
            List<String> words = new ArrayList<>();
            for (T value : values) {
                words.add(value.toString());
            }
            return words;
        }
    }
}
