package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.TCP_PORT;
import static io.blockdb.settings.SettingTypes.whole;

import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;

/** The settings in the {@code [redis]} section, which configure the Redis protocol. */
public final class RedisSettings {
    static final SettingTable TABLE = new SettingTable("redis", "Redis protocol (RESP).");

    public static final Setting<Integer> PORT = TABLE.declare("port", TCP_PORT, "0")
            .flag("--redis-port")
            .help(
                    "Redis protocol port, usually 6379. Uses the same host, certificates, principals and limits as",
                    "server.port. 0 disables the protocol.");
    public static final Setting<Integer> MAX_CONNECTIONS = TABLE.declare("max_connections", whole(1, 1_000_000), "5000")
            .help("Maximum number of open Redis connections; additional connections wait.");

    private RedisSettings() {}
}
