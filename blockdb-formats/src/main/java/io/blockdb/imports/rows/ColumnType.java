package io.blockdb.imports.rows;

import java.util.Locale;

/** The types that the import option {@code --type} can give a column. */
public enum ColumnType {
    TEXT,
    NUMBER,
    DATE;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
