package io.blockdb.system.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.remote.ClientCredentials;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.backend.remote.RemoteStore;
import io.blockdb.cli.backend.remote.SocketTransport;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.db.Operation;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The store behind a server keeps the contract. */
class RemoteStoreTest extends StoreContract {
    private static final byte[] KEY = {'k'};

    private Server server;
    private RemoteStore store;

    @BeforeAll
    void start(@TempDir Path temp) throws IOException {
        server = Server.start(ServerConfig.of(
                Map.of("database.data_dir", temp.toString(), "server.port", "0", "server.shutdown_timeout", "0s")));
        store = (RemoteStore) new RemoteDatabase(transportTo(server)).store();
    }

    static SocketTransport transportTo(Server server) {
        List<URI> servers = List.of(URI.create("http://127.0.0.1:" + server.port()));
        return new SocketTransport(servers, new ClientCredentials(null, null), 0, "test", LockSupport::parkNanos);
    }

    @AfterAll
    void stop() throws IOException {
        server.close();
    }

    @Override
    protected Store store() {
        return store;
    }

    /** The server records its caller, and this one has no name. */
    @Override
    protected Entry.Author author() {
        return new Entry.Author("", null);
    }

    private WriteResult writeWithoutAuthor(WriteBatch batch) throws IOException {
        return Task.await(store.write(batch, Runnable::run));
    }

    @Test
    void anErasedKeyIsNotAbsent() throws IOException {
        TableName table = TableName.of("erased");
        store.define(new Operation.CreateTable(table, TablePolicy.VERSIONED, true), "");
        long sequence = writeWithoutAuthor(new WriteBatch().put(table, KEY, KEY))
                .commit()
                .sequence();
        long erasure = store.execute(AdminCalls.erase(table, KEY, sequence, "asked", Author.NONE, null))
                .number("sequence_number");

        Revision found = Task.await(store.read(ReadPoint.NOW))
                .get(table, KEY, EntryDetail.VALUE)
                .revision();

        assertEquals(Revision.State.ERASED, found.state());
        assertEquals(sequence, found.sequence());
        assertEquals(erasure, found.erasureSequence());
    }

    @Test
    void aSearchGoesOnBehindAnyHit() throws IOException {
        TableName table = TableName.of("hits");
        WriteBatch batch = new WriteBatch();
        for (byte key = 0; key < 6; key++) {
            batch.put(table, new byte[] {key}, "{}".getBytes(StandardCharsets.UTF_8));
        }
        writeWithoutAuthor(batch);
        StoreSnapshot now = Task.await(store.read(ReadPoint.NOW));
        Query query = Query.of(table).limit(2);
        byte[] position =
                now.find(query, EntryDetail.KEY, () -> {}).hits().get(0).position();

        SearchResultPage next = now.find(query.after(position), EntryDetail.KEY, () -> {});

        assertEquals(
                List.of(1, 2),
                next.hits().stream().map(hit -> (int) hit.key()[0]).toList());
    }

    @Test
    void aConditionThatCannotBeSentIsNotDropped() {
        WriteBatch batch = new WriteBatch().put(KEY, KEY).expectAbsent(TableName.DEFAULT, new byte[] {1});
        assertThrows(IllegalArgumentException.class, () -> writeWithoutAuthor(batch));
    }
}
