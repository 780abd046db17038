package io.blockdb.server.config;

/** The format of log lines. */
public enum LogFormat {
    /** Human-readable text. */
    PLAIN("plain"),
    /** One JSON object per line. */
    JSON("json");

    private final String word;

    LogFormat(String word) {
        this.word = word;
    }

    /** Returns the value as it is written in {@code logging.format}. */
    @Override
    public String toString() {
        return word;
    }
}
