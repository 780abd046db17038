package io.blockdb.imports.rows;

import java.util.Locale;

/** What {@code --type} accepts. */
public enum ColumnType {
    TEXT,
    NUMBER,
    DATE;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
