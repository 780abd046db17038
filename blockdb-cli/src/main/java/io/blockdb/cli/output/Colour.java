package io.blockdb.cli.output;

import io.blockdb.text.UsageException;
import java.util.Locale;

/** The values of {@code --color}, which determines when output is coloured. */
public enum Colour {
    /** Colours output only on a terminal. */
    AUTO,
    /** Colours output even if it goes to a file or a pipe, such as to a pager. */
    ALWAYS,
    /** Never colours output. */
    NEVER;

    /**
     * Parses a value of {@code BLOCKDB_COLOR}, ignoring case. An empty string gives {@link #AUTO}.
     *
     * @throws UsageException if the value is unknown
     */
    public static Colour named(String name) {
        for (Colour colour : values()) {
            if (colour.toString().equalsIgnoreCase(name)) {
                return colour;
            }
        }
        if (!name.isEmpty()) {
            throw new UsageException("BLOCKDB_COLOR: '" + name + "' is not one of auto, always, never");
        }
        return AUTO;
    }

    /**
     * Returns the style for an output stream under this setting.
     *
     * @param supportsColour whether the stream supports colours
     */
    public Style style(boolean supportsColour) {
        return this == ALWAYS || (this == AUTO && supportsColour) ? Style.COLOURED : Style.PLAIN;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
