package io.blockdb.server.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** All settings, in the order of the shipped file. */
final class Settings {
    static final List<Setting<?>> ALL = Stream.of(
                    ServerSettings.ALL,
                    DatabaseSettings.ALL,
                    SignerSettings.ALL,
                    BackupSettings.ALL,
                    AuthSettings.ALL,
                    LimitSettings.ALL,
                    LoggingSettings.ALL,
                    AnchorSettings.ALL,
                    WitnessSettings.ALL,
                    ClusterSettings.ALL,
                    RedisSettings.ALL)
            .<Setting<?>>flatMap(List::stream)
            .toList();

    private static final Map<String, Setting<?>> BY_PATH = byPath();

    private Settings() {}

    private static Map<String, Setting<?>> byPath() {
        Map<String, Setting<?>> map = new LinkedHashMap<>();
        for (Setting<?> setting : ALL) {
            map.put(setting.path(), setting);
        }
        return map;
    }

    /** The setting with that full name; null: there is none. */
    static @Nullable Setting<?> named(String path) {
        return BY_PATH.get(path);
    }

    /** The names of the TOML tables, in order. */
    static List<String> sections() {
        return ALL.stream().map(Setting::section).distinct().toList();
    }

    /** The settings in force, in the form that the rest of the server reads. */
    static ServerConfig config(SettingValues values, Map<String, String> variables) {
        return new ServerConfig(
                DatabaseSettings.config(values),
                BackupSettings.config(values, variables),
                ServerSettings.config(values),
                ServerSettings.tls(values),
                LimitSettings.config(values),
                AnchorSettings.config(values),
                WitnessSettings.config(values),
                ClusterSettings.config(values),
                AuthSettings.config(values),
                LoggingSettings.config(values),
                RedisSettings.config(values));
    }
}
