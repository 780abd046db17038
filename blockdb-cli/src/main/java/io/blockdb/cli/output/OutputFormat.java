package io.blockdb.cli.output;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The formats in which commands print their results, selected with {@code --output}. */
public enum OutputFormat {
    /** Human-readable output: aligned columns, or a sentence. */
    TABLE,
    /** One JSON value. */
    JSON,
    /** JSON lines: one JSON object per line. */
    JSONL,
    /** Comma-separated values (RFC 4180), with a header line. */
    CSV,
    /** The raw bytes of values, without a heading or escaping. */
    RAW;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the format with the given name, ignoring case, or null if there is none. */
    public static @Nullable OutputFormat named(String name) {
        for (OutputFormat format : values()) {
            if (format.toString().equalsIgnoreCase(name)) {
                return format;
            }
        }
        return null;
    }

    /**
     * Returns the requested format if a command supports it. Otherwise substitutes JSON for JSON lines or vice versa,
     * if that is supported. Returns null if neither applies.
     */
    public static @Nullable OutputFormat nearest(OutputFormat requested, List<OutputFormat> supported) {
        if (supported.contains(requested)) {
            return requested;
        }
        OutputFormat substitute = requested == JSON ? JSONL : requested == JSONL ? JSON : TABLE;
        return substitute != TABLE && supported.contains(substitute) ? substitute : null;
    }
}
