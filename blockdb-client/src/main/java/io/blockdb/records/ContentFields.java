package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.client.Key;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Typed access to the fields of a JSON object in an outbox row. A required field that is missing or has the wrong type
 * causes an {@link IllegalArgumentException}.
 */
record ContentFields(Map<?, ?> fields) {
    boolean has(String name) {
        return fields.containsKey(name);
    }

    boolean isTrue(String name) {
        return Objects.equals(fields.get(name), true);
    }

    String text(String name) {
        return as(String.class, fields.get(name));
    }

    long number(String name) {
        return as(Long.class, fields.get(name));
    }

    Instant time(String name) {
        return Instant.parse(text(name));
    }

    Author author() {
        return text("user").isEmpty() ? Author.NONE : Author.onBehalfOf(text("user"), null);
    }

    Key key() {
        return Key.of(text("table"), text("key"));
    }

    List<ContentFields> objects(String name) {
        List<?> items = as(List.class, fields.get(name));
        return items.stream()
                .map(item -> new ContentFields(as(Map.class, item)))
                .toList();
    }

    /** Returns a nested object whose values are all strings, as a map. */
    Map<String, String> texts(String name) {
        Map<?, ?> object = as(Map.class, fields.get(name));
        Map<String, String> texts = new HashMap<>();
        object.forEach((field, value) -> texts.put(as(String.class, field), as(String.class, value)));
        return texts;
    }

    private static <T> T as(Class<T> type, @Nullable Object value) {
        if (value == null || !type.isInstance(value)) {
            throw new IllegalArgumentException("expected a " + type.getSimpleName());
        }
        return type.cast(value);
    }
}
