package io.blockdb.server.redis;

import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** A server on a free loopback port that speaks the protocol of Redis. */
final class RedisFixture implements AutoCloseable {
    private final Server server;
    private final int port;

    private RedisFixture(Server server, int port) {
        this.server = server;
        this.port = port;
    }

    /** Starts a server with the default settings, except for some given by their full names. */
    static RedisFixture start(Path directory, Map<String, String> settings) throws IOException {
        Map<String, String> all = new HashMap<>(settings);
        all.put("database.data_dir", directory.toString());
        all.putIfAbsent("server.port", "0");
        int port = Ports.reserve();
        all.put("redis.port", Integer.toString(port));
        return new RedisFixture(Server.start(ServerConfig.of(all)), port);
    }

    int port() {
        return port;
    }

    int httpPort() {
        return server.port();
    }

    RespClient connect() throws IOException {
        return RespClient.connect(port);
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
