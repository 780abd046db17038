package io.blockdb.server.config;

import java.util.Optional;
import java.util.function.Function;

/**
 * How the values of a setting are written: in a TOML file, as text on the command line or in the environment, and when
 * printed.
 *
 * @param expected describes a valid value in an error message: {@code a port from 0 to 65535}
 * @param toml converts a value of the TOML parser (String, Long, Double, Boolean, a time, an array, a table); empty if
 *     it is not valid
 * @param text parses text; empty if it is not valid
 * @param print writes a value as TOML
 */
record SettingType<T>(
        String expected,
        Function<Object, Optional<T>> toml,
        Function<String, Optional<T>> text,
        Function<T, String> print) {}
