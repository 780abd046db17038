package io.blockdb.imports.rows;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The format of an imported or exported file. */
public enum DataFormat {
    /** One JSON object per line. */
    JSONL,
    /** Comma-separated values, with a header row. */
    CSV,
    /** Tab-separated values, with a header row. */
    TSV,
    /** An Excel workbook. Imports detect this format from the file's content, and exports never produce it. */
    XLSX;

    /**
     * Returns the given format or, if that is null, the format that the file extension implies. The extensions
     * {@code .csv} and {@code .tsv} may be followed by {@code .gz}. Any other name means JSON lines.
     */
    public static DataFormat of(@Nullable DataFormat given, String file) {
        if (given != null) {
            return given;
        }
        String name = file.toLowerCase(Locale.ROOT);
        name = name.endsWith(".gz") ? name.substring(0, name.length() - 3) : name;
        return name.endsWith(".csv") ? CSV : name.endsWith(".tsv") ? TSV : JSONL;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
