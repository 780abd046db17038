package io.blockdb.server.config;

import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The registry of all server settings, in the order of the configuration file. */
final class Settings {
    static final List<SettingTable> TABLES = List.of(
            ServerSettings.TABLE,
            TlsSettings.TABLE,
            DatabaseSettings.TABLE,
            BackupSettings.TABLE,
            AuthSettings.TABLE,
            OidcSettings.TABLE,
            LimitSettings.TABLE,
            LoggingSettings.TABLE,
            AnchorSettings.TABLE,
            WitnessSettings.TABLE,
            ClusterSettings.TABLE,
            RedisSettings.TABLE);

    static final List<Setting<?>> ALL =
            TABLES.stream().flatMap(table -> table.settings().stream()).toList();

    private static final Map<String, Setting<?>> BY_PATH = byPath();

    private Settings() {}

    private static Map<String, Setting<?>> byPath() {
        Map<String, Setting<?>> map = new LinkedHashMap<>();
        for (Setting<?> setting : ALL) {
            map.put(setting.path(), setting);
        }
        return map;
    }

    /** Returns the setting with a full name such as {@code server.port}, or null if there is none. */
    static @Nullable Setting<?> named(String path) {
        return BY_PATH.get(path);
    }

    /** Returns the names of the configuration file's sections (TOML tables), in order. */
    static List<String> tableNames() {
        return TABLES.stream().map(SettingTable::name).toList();
    }
}
