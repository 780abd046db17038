package io.blockdb.postgres.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.postgres.sql.SqlSession;
import java.util.Locale;
import java.util.function.Predicate;

/** The column that shows a field wherever it has one type. */
record FieldColumn(String field, SqlType type) {

    /** The type of a column, and the types of JSON that it shows. */
    enum SqlType {
        NUMERIC("'number'"),
        TEXT("'string'"),
        BOOLEAN("'boolean'"),
        JSONB("'object', 'array'");

        private final String jsonTypes;

        SqlType(String jsonTypes) {
            this.jsonTypes = jsonTypes;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The SQL that computes it. It is NULL if the field is absent or has another type. */
    String expression() {
        String name = SqlSession.literal(field);
        return "CASE WHEN jsonb_typeof(_value -> %s) IN (%s) THEN (_value %s %s)::%s END"
                .formatted(name, type.jsonTypes, type == SqlType.TEXT ? "->>" : "->", name, type);
    }

    /** A name that PostgreSQL accepts and no other column has: that of the field, if possible. */
    String name(Predicate<String> taken) {
        String name = field.isEmpty() || taken.test(field) ? field + "_" + type : field;
        while (taken.test(name) || name.getBytes(UTF_8).length > SqlSession.NAME_BYTES_MAX) {
            name = SqlSession.shorten(name, SqlSession.NAME_BYTES_MAX, 8);
        }
        return name;
    }
}
