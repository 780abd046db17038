package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.TCP_PORT;
import static io.blockdb.settings.SettingTypes.whole;

import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;

/** The table {@code [redis]} of the settings. */
public final class RedisSettings {
    static final SettingTable TABLE = new SettingTable("redis", "The protocol of Redis.");

    public static final Setting<Integer> PORT = TABLE.declare("port", TCP_PORT, "0")
            .flag("--redis-port")
            .help(
                    "Port for clients of Redis, usually 6379, on the same host as server.port and with the same",
                    "certificates, principals and limits. 0 turns the protocol off.");
    public static final Setting<Integer> MAX_CONNECTIONS = TABLE.declare("max_connections", whole(1, 1_000_000), "5000")
            .help("Maximum number of open connections of such clients. Further ones wait until one closes.");

    private RedisSettings() {}
}
