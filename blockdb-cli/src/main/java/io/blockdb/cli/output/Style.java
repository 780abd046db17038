package io.blockdb.cli.output;

/** Highlights text for a terminal, or leaves it plain. Immutable. */
public enum Style {
    /** Highlights text with ANSI escape sequences. */
    COLOURED,
    /** Leaves text unchanged. */
    PLAIN;

    public String good(String text) {
        return paint("32", text);
    }

    public String bad(String text) {
        return paint("31", text);
    }

    public String strong(String text) {
        return paint("1", text);
    }

    private String paint(String code, String text) {
        return this == PLAIN ? text : "\u001b[" + code + "m" + text + "\u001b[0m";
    }
}
