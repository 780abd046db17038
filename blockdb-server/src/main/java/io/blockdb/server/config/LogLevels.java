package io.blockdb.server.config;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The log levels of {@code logging.level}, written as in {@code info,io.blockdb.raft=trace}.
 *
 * @param root the level of all loggers that are not named
 * @param named the levels by logger name, in the order written. Each also applies to that logger's descendants
 */
public record LogLevels(Level root, Map<String, Level> named) {
    /** The minimum severity that a logger writes. */
    public enum Level {
        /** Logs everything, including individual steps. */
        TRACE,
        /** Logs diagnostic details, and all more severe messages. */
        DEBUG,
        /** Logs important events, warnings and errors. */
        INFO,
        /** Logs warnings and errors. */
        WARN,
        /** Logs only errors. */
        ERROR,
        /** Logs nothing. */
        OFF
    }

    /** Makes an unmodifiable copy of {@code named}, preserving its order. */
    public LogLevels {
        named = java.util.Collections.unmodifiableMap(new LinkedHashMap<>(named));
    }

    /**
     * Parses a value of {@code logging.level}, or returns empty if it is invalid. The root level defaults to
     * {@code info}.
     */
    static Optional<LogLevels> parse(String text) {
        Level root = null;
        Map<String, Level> named = new LinkedHashMap<>();
        for (String part : text.split(",", -1)) {
            int equals = part.indexOf('=');
            Optional<Level> level = level(part.substring(equals + 1));
            String logger = equals < 0 ? "" : part.substring(0, equals).strip();
            if (level.isEmpty() || (equals >= 0 && !logger.matches("[A-Za-z0-9_.$-]+"))) {
                return Optional.empty();
            }
            if (equals >= 0 && !logger.equalsIgnoreCase("root")) {
                named.put(logger, level.get());
            } else if (root == null) {
                root = level.get();
            } else {
                return Optional.empty();
            }
        }
        return Optional.of(new LogLevels(root == null ? Level.INFO : root, named));
    }

    private static Optional<Level> level(String word) {
        String name = word.strip().toUpperCase(Locale.ROOT);
        return Stream.of(Level.values())
                .filter(level -> level.name().equals(name.equals("WARNING") ? "WARN" : name))
                .findFirst();
    }

    /** Returns the levels in the form that {@link #parse} reads. */
    @Override
    public String toString() {
        return Stream.concat(
                        Stream.of(root.name()),
                        named.entrySet().stream().map(entry -> entry.getKey() + "=" + entry.getValue()))
                .map(part -> part.substring(0, part.indexOf('=') + 1)
                        + part.substring(part.indexOf('=') + 1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining(","));
    }
}
