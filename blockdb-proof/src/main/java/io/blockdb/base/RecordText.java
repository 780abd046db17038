package io.blockdb.base;

import java.lang.reflect.RecordComponent;
import java.util.Set;
import java.util.StringJoiner;

/** Prints a result as Java prints a record, but with bytes as {@link KeyText} shows them, and times in UTC. */
public final class RecordText {
    private static final Set<String> TIMES = Set.of("timestamp", "expiresAt");

    private RecordText() {}

    /** The text of a public record. It leaves out what is null, and an expiry or an erasure that does not exist. */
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
