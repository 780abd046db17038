package io.blockdb.server.config;

import java.util.List;

/** Signals that the configuration is invalid. The message has one line for each error. */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1;

    private final transient List<String> mistakes;

    ConfigException(List<String> mistakes) {
        super(String.join("\n", mistakes));
        this.mistakes = List.copyOf(mistakes);
    }

    /** Returns the errors, each prefixed with its source: {@code blockdb.toml:12:8: server.port must be …}. */
    public List<String> mistakes() {
        return mistakes;
    }
}
