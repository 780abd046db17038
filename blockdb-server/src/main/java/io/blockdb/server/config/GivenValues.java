package io.blockdb.server.config;

import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingValues;
import java.nio.file.InvalidPathException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The setting values that the user has supplied, each with its origin. The first value for a setting wins, so sources
 * are added in order of precedence.
 */
final class GivenValues implements SettingValues {
    private record ValueWithOrigin(Object value, SettingOrigin origin) {}

    private final Map<Setting<?>, ValueWithOrigin> given = new LinkedHashMap<>();

    /** Parses and stores a value from a flag or an environment variable. If it is invalid, adds an error instead. */
    <T> void put(Setting<T> setting, String text, SettingOrigin origin, ConfigErrors errors) {
        put(setting, () -> setting.type().parse(text), "'" + text + "'", origin, errors);
    }

    /**
     * Converts and stores a value from the configuration file. If the value is invalid, adds an error instead, which
     * shows the value as the text {@code found}.
     */
    <T> void putToml(Setting<T> setting, Object value, String found, SettingOrigin origin, ConfigErrors errors) {
        put(setting, () -> setting.type().fromFile(value), found, origin, errors);
    }

    private <T> void put(
            Setting<T> setting, Supplier<Optional<T>> parser, String found, SettingOrigin origin, ConfigErrors errors) {
        Optional<T> value;
        try {
            value = parser.get();
        } catch (InvalidPathException e) {
            errors.add(origin.where(), setting.path() + " cannot be " + found + ": " + e.getReason());
            return;
        }
        if (value.isEmpty()) {
            errors.add(origin.where(), setting.refusal(found));
        } else {
            given.putIfAbsent(setting, new ValueWithOrigin(value.get(), origin));
        }
    }

    @Override
    @SuppressWarnings("unchecked") // put accepts only values of the setting's own type
    public <T> T get(Setting<T> setting) {
        ValueWithOrigin found = given.get(setting);
        return found == null ? setting.declared(setting.standard()) : (T) found.value();
    }

    /** Returns the origin of the setting's effective value. */
    SettingOrigin origin(Setting<?> setting) {
        ValueWithOrigin found = given.get(setting);
        return found == null ? SettingOrigin.STANDARD : found.origin();
    }

    /** Returns the setting's effective value as TOML, or null if it is a secret. */
    <T> @Nullable String print(Setting<T> setting) {
        return setting.secret() ? null : ConfigText.toml(setting.type().toFile(get(setting)));
    }
}
