package io.blockdb.settings;

import java.nio.file.InvalidPathException;
import java.util.Optional;

/**
 * Parses, validates and formats the values of a setting. {@link SettingTypes} provides the common types.
 *
 * <p>A value from a flag or an environment variable is text. A value from a TOML file is a {@code String}, a
 * {@code Long}, a {@code Boolean} or a {@code List} of these.
 */
public interface SettingType<T> {
    /** Returns a description of the valid values for error messages, such as {@code a port from 0 to 65535}. */
    String expected();

    /**
     * Parses a value from text, or returns empty if it is invalid.
     *
     * @throws InvalidPathException if the type is a path, and the text cannot be one
     */
    Optional<T> parse(String text);

    /** Converts a value from a TOML file, or returns empty if it is invalid. */
    default Optional<T> fromFile(Object value) {
        return value instanceof String text ? parse(text) : Optional.empty();
    }

    /** Converts a value to its representation in a TOML file. This is the inverse of {@link #fromFile}. */
    default Object toFile(T value) {
        return value.toString();
    }

    /**
     * Returns the placeholder for an option's argument in the help. If it is empty, the last word of the setting's name
     * is used.
     */
    default String label() {
        return "";
    }
}
