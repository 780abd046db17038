package io.blockdb.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** A ledger of a test, with what an admin does beside it. It has either a database, or a server and its client. */
record TestDatabase(Ledger ledger, BlockDb db, Server server, BlockDbClient admin) implements AutoCloseable {
    static TestDatabase embedded(Path directory, Options options) throws IOException {
        BlockDb db = BlockDb.open(directory, options);
        return new TestDatabase(Ledger.of(db), db, null, null);
    }

    static TestDatabase sharded(Path directory, boolean verifying) throws IOException {
        return served(
                directory, verifying, Map.of("cluster.shards", "2", "server.port", "" + Ports.reserveForMember()));
    }

    static TestDatabase served(Path directory, boolean verifying, Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(
                Map.of("database.data_dir", directory.toString(), "server.port", "0", "server.shutdown_timeout", "0s"));
        settings.putAll(more);
        Server server = Server.start(ServerConfig.of(settings));
        var builder = BlockDbClient.builder("http://127.0.0.1:" + server.port());
        BlockDbClient admin = builder.build();
        if (verifying) {
            builder.verifierKeys(admin.verifierKeys().toArray(String[]::new));
        }
        return new TestDatabase(Ledger.of(builder.build()), null, server, admin);
    }

    static Records<String> texts(Ledger ledger, String table) {
        return ledger.records(table, text -> text.getBytes(UTF_8), bytes -> new String(bytes, UTF_8));
    }

    void erase(String table, String key, long sequence) throws IOException {
        if (db != null) {
            db.awaitErased(db.erase(TableName.of(table), key.getBytes(UTF_8), sequence, "asked", ""));
        } else {
            admin.erase(Key.of(table, key), sequence, "asked");
        }
    }

    void setRule(String table, String rule) throws IOException {
        if (db != null) {
            db.setRule(TableName.of(table), rule, "");
        } else {
            admin.setRule(table, rule);
        }
    }

    @Override
    public void close() throws IOException {
        try (server;
                admin) {
            ledger.close();
        }
    }
}
