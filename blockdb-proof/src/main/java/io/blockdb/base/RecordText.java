package io.blockdb.base;

import java.lang.reflect.RecordComponent;
import java.util.Set;
import java.util.StringJoiner;

/**
 * Formats result records for {@code toString}. The format is Java's default for records, except that byte arrays are
 * shown by {@link KeyText}, and timestamps in UTC.
 */
public final class RecordText {
    private static final Set<String> TIMES = Set.of("timestamp", "expiresAt");

    private RecordText() {}

    /**
     * Formats a public record. Null components are omitted, and so are an {@code expiresAt} of 0 and an
     * {@code erasureSequence} of -1.
     */
    public static String of(Record result) {
        StringJoiner text = new StringJoiner(", ", result.getClass().getSimpleName() + "[", "]");
        for (RecordComponent component : result.getClass().getRecordComponents()) {
            String name = component.getName();
            Object value;
            try {
                value = component.getAccessor().invoke(result);
            } catch (ReflectiveOperationException e) {
                throw new IllegalArgumentException("cannot read " + name + " of " + result.getClass(), e);
            }
            if (value == null
                    || (name.equals("expiresAt") && value.equals(0L))
                    || (name.equals("erasureSequence") && value.equals(-1L))) {
                continue;
            }
            if (value instanceof byte[] bytes) {
                value = KeyText.of(bytes);
            } else if (value instanceof Long micros && TIMES.contains(name)) {
                value = TimeText.of(micros);
            }
            text.add(name + "=" + value);
        }
        return text.toString();
    }
}
