package io.blockdb.server.config;

import java.util.List;

/** The table {@code [redis]}: the protocol of Redis. */
final class RedisSettings {
    private static final String SECTION = "redis";

    static final Setting<Integer> PORT = new Setting<>(
                    SECTION,
                    "port",
                    SettingTypes.port(),
                    "0",
                    "Port for clients of Redis, usually 6379, on the same host as server.port and with the same",
                    "certificates, principals and limits. 0 turns the protocol off.")
            .flag("--redis-port");
    static final Setting<Integer> MAX_CONNECTIONS = new Setting<>(
            SECTION,
            "max_connections",
            SettingTypes.whole(1, 1_000_000),
            "5000",
            "Maximum number of open connections of such clients. Further ones wait until one closes.");

    static final List<Setting<?>> ALL = List.of(PORT, MAX_CONNECTIONS);

    private RedisSettings() {}

    static ServerConfig.Redis config(SettingValues values) {
        return new ServerConfig.Redis(values.get(PORT), values.get(MAX_CONNECTIONS));
    }
}
