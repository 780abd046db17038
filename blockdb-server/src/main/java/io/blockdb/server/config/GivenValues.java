package io.blockdb.server.config;

import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingValues;
import java.nio.file.InvalidPathException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The values of the settings, each with its origin. The first value put for a setting wins. */
final class GivenValues implements SettingValues {
    private record ValueWithOrigin(Object value, SettingOrigin origin) {}

    private final Map<Setting<?>, ValueWithOrigin> given = new LinkedHashMap<>();

    /** Puts a value written as text. If it is not valid, adds a complaint instead. */
    <T> void put(Setting<T> setting, String text, SettingOrigin origin, ConfigErrors errors) {
        put(setting, () -> setting.type().parse(text), "'" + text + "'", origin, errors);
    }

    /** Puts a value of a settings file. If it is not valid, adds a complaint instead. */
    <T> void putToml(Setting<T> setting, Object value, String found, SettingOrigin origin, ConfigErrors errors) {
        put(setting, () -> setting.type().fromFile(value), found, origin, errors);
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

    /** Where the value in force comes from. */
    SettingOrigin origin(Setting<?> setting) {
        ValueWithOrigin found = given.get(setting);
        return found == null ? SettingOrigin.STANDARD : found.origin();
    }

    /** The value in force as TOML; null for a secret. */
    <T> @Nullable String print(Setting<T> setting) {
        return setting.secret() ? null : ConfigText.toml(setting.type().toFile(get(setting)));
    }
}
