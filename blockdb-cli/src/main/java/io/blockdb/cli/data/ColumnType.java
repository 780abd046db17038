package io.blockdb.cli.data;

import java.util.Locale;

/** What {@code --type} accepts. */
enum ColumnType {
    TEXT,
    NUMBER,
    DATE;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
