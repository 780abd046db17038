package io.blockdb.system.contract;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.raft.group.MemberConfig.FounderCheck;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.MemberNode;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.RequestMetadata;
import io.blockdb.service.Entry;
import io.blockdb.service.Store;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The stores that a server is made of keep the contract. */
@Tag("gate")
class HostedStoresTest {
    /** A store of a node, which can undo a part of a transaction. */
    abstract static class OfNode extends StoreContract {
        Node node;

        abstract Node open(Path directory) throws IOException;

        @BeforeAll
        void start(@TempDir Path directory) throws IOException {
            node = open(directory);
            node.awaitOpen();
        }

        @AfterAll
        void stop() throws IOException {
            node.close();
        }

        @Override
        protected Store store() {
            return node.store();
        }
    }

    @Nested
    class Local extends OfNode {
        @Override
        Node open(Path directory) throws IOException {
            return EmbeddedNode.start(directory, Options.defaults(), "node1", "127.0.0.1:0", 0, true);
        }
    }

    /** Before each read, everything that was written moves into a thin segment. */
    @Nested
    @Tag("full")
    class Thin extends Local {
        private final TableName ballast = TableName.of("ballast");
        private long thinnedAt;
        private long sealed;

        @Override
        protected Store store() {
            return (Store) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, arguments) -> {
                        if (Set.of("read", "begin").contains(method.getName())) {
                            thin(node.database());
                        }
                        try {
                            return method.invoke(node.store(), arguments);
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    });
        }

        private synchronized void thin(BlockDb db) throws IOException {
            if (db.stats().blocks() != thinnedAt) {
                byte[] key = {1};
                byte[] value = new byte[100_000];
                Seed.random().nextBytes(value);
                db.createTable(ballast, TablePolicy.VERSIONED, true);
                db.awaitErased(
                        db.erase(ballast, key, db.put(ballast, key, value).sequence(), "ballast", ""));
                db.retention().eraseDue();
                assertTrue(db.stats().ledgerSegments() > ++sealed);
                thinnedAt = db.stats().blocks();
            }
        }
    }

    @Nested
    class Sharded extends OfNode {
        @Override
        Node open(Path directory) throws IOException {
            ServerConfig config = ServerConfig.of(Map.of(
                    "database.data_dir", directory.toString(),
                    "server.port", Integer.toString(Ports.reserveForMember()),
                    "cluster.shards", "3"));
            return MemberNode.start(config, config.options(), FounderCheck.NONE);
        }
    }

    @Nested
    class Guarded extends Local {
        private Store store;
        private Principal admin;

        @BeforeAll
        void logIn() throws IOException {
            admin = node.principals().add("grace", List.of(Grant.of(Role.ADMIN)), "");
            String token =
                    node.principals().createToken(admin.id(), "", 0, "").text().reveal();
            CallerAuthenticator authenticator = new CallerAuthenticator(
                    ServerConfig.of(Map.of("auth.enabled", "true")),
                    node,
                    InstantSource.system(),
                    InstantSource.system());
            RequestMetadata facts = new RequestMetadata("1", "GET", "/", "127.0.0.1", "Bearer " + token);
            store = authenticator
                    .guard(facts, authenticator.admit(facts, false), Runnable::run)
                    .store();
        }

        @Override
        protected Store store() {
            return store;
        }

        @Override
        protected Entry.Author author() {
            return new Entry.Author(admin.id(), "grace");
        }
    }
}
