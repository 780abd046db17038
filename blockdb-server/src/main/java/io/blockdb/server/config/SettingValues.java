package io.blockdb.server.config;

import java.nio.file.InvalidPathException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The values of the settings, each with its origin. The first value put for a setting wins. */
final class SettingValues {
    private record ValueWithOrigin(Object value, SettingOrigin origin) {}

    private final Map<Setting<?>, ValueWithOrigin> given = new LinkedHashMap<>();

    /** Puts a value written as text. If it is not valid, adds a complaint instead. */
    <T> void put(Setting<T> setting, String text, SettingOrigin origin, ConfigErrors errors) {
        put(setting, () -> setting.kind().text().apply(text), "'" + text + "'", origin, errors);
    }

    /** Puts a value of the TOML parser. If it is not valid, adds a complaint instead. */
    <T> void putToml(Setting<T> setting, Object value, String found, SettingOrigin origin, ConfigErrors errors) {
        put(setting, () -> setting.kind().toml().apply(value), found, origin, errors);
    }

    private <T> void put(
            Setting<T> setting,
            Supplier<Optional<T>> reading,
            String found,
            SettingOrigin origin,
            ConfigErrors errors) {
        Optional<T> value;
        try {
            value = reading.get();
        } catch (InvalidPathException e) {
            errors.add(origin.where(), setting.path() + " cannot be " + found + ": " + e.getReason());
            return;
        }
        if (value.isEmpty()) {
            errors.addInvalidValue(origin.where(), setting, found);
        } else {
            given.putIfAbsent(setting, new ValueWithOrigin(value.get(), origin));
        }
    }

    /** The value in force. */
    @SuppressWarnings("unchecked") // put accepts only values of the setting's own kind
    <T> T get(Setting<T> setting) {
        ValueWithOrigin found = given.get(setting);
        return found == null ? standard(setting, setting.standard()) : (T) found.value();
    }

    /** Where the value in force comes from. */
    SettingOrigin origin(Setting<?> setting) {
        ValueWithOrigin found = given.get(setting);
        return found == null ? SettingOrigin.STANDARD : found.origin();
    }

    /** The value in force as TOML; null for a secret. */
    <T> @Nullable String print(Setting<T> setting) {
        return setting.secret() ? null : setting.kind().print().apply(get(setting));
    }

    /** Parses a value that is part of the settings' definitions. */
    static <T> T standard(Setting<T> setting, String text) {
        return setting.kind()
                .text()
                .apply(text)
                .orElseThrow(() -> new AssertionError(setting.path() + " refuses its own default: " + text));
    }
}
