package io.blockdb.postgres.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.postgres.sql.SqlSession;
import java.util.Locale;
import java.util.function.Predicate;

/**
 * A column of the mirror's views, which shows one top-level JSON field in the rows where that field has one particular
 * type.
 */
record FieldColumn(String field, SqlType type) {

    /** The SQL type of a view column, with the JSON types that it shows. */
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

    /**
     * Returns the SQL expression that computes the column from {@code _value}. It yields NULL if the field is absent or
     * has another type.
     */
    String expression() {
        String name = SqlSession.literal(field);
        return "CASE WHEN jsonb_typeof(_value -> %s) IN (%s) THEN (_value %s %s)::%s END"
                .formatted(name, type.jsonTypes, type == SqlType.TEXT ? "->>" : "->", name, type);
    }

    /**
     * Returns a column name that PostgreSQL accepts and that is not taken: the field's name if possible, and otherwise
     * one with the type or a hash appended.
     */
    String name(Predicate<String> taken) {
        String name = field.isEmpty() || taken.test(field) ? field + "_" + type : field;
        while (taken.test(name) || name.getBytes(UTF_8).length > SqlSession.NAME_BYTES_MAX) {
            name = SqlSession.shorten(name, SqlSession.NAME_BYTES_MAX, 8);
        }
        return name;
    }
}
