package io.blockdb.settings;

import java.nio.file.InvalidPathException;
import java.util.Optional;

/**
 * How the values of a setting are written. {@link SettingTypes} has the usual types.
 *
 * <p>An option or a variable has text. A settings file has a {@code String}, a {@code Long}, a {@code Boolean} or a
 * {@code List} of these.
 */
public interface SettingType<T> {
    /** Describes a valid value in an error message: {@code a port from 0 to 65535}. */
    String expected();

    /**
     * Parses text; empty if it is not valid.
     *
     * @throws InvalidPathException if it should name a file and cannot, with the reason
     */
    Optional<T> parse(String text);

    /** Converts a value of a settings file; empty if it is not valid. */
    default Optional<T> fromFile(Object value) {
        return value instanceof String text ? parse(text) : Optional.empty();
    }

    /** The value as a settings file has it. */
    default Object toFile(T value) {
        return value.toString();
    }

    /** What the help of an option calls a value; empty: the last word of the setting's name. */
    default String label() {
        return "";
    }
}
