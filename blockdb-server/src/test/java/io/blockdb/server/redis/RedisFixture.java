package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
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

    /** The settings of a cluster that has one member and three shards. */
    static Map<String, String> threeShards() throws IOException {
        return Map.of("cluster.shards", "3", "cluster.node_id", "only", "server.port", "" + Ports.reserveForMember());
    }

    /** Sends a request to the HTTP interface, and returns the body of its answer. */
    String http(String method, String path, String json, String... headers) throws IOException {
        HttpURLConnection connection = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + httpPort() + path).toURL().openConnection();
        connection.setRequestMethod(method);
        for (int i = 0; i < headers.length; i += 2) {
            connection.setRequestProperty(headers[i], headers[i + 1]);
        }
        if (!json.isEmpty()) {
            connection.setDoOutput(true);
            connection.setRequestProperty("Content-Type", "application/json");
            connection.getOutputStream().write(json.getBytes(UTF_8));
        }
        try (InputStream in = connection.getInputStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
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
