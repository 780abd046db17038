package io.blockdb.imports.rows;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The format of an imported or exported file. */
public enum DataFormat {
    /** One JSON object per line. */
    JSONL,
    /** Fields separated by commas, after a header. */
    CSV,
    /** Fields separated by tabs, after a header. */
    TSV,
    /** An Excel workbook. An import recognizes it by its content, and no export writes it. */
    XLSX;

    /**
     * The given format. Without one, the ending of the file decides: {@code .csv} or {@code .tsv}, also before
     * {@code .gz}. Any other file is JSON lines.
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
