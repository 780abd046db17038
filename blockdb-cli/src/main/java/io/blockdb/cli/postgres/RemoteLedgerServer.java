package io.blockdb.cli.postgres;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.RemoteShards;
import io.blockdb.client.Watch;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiRequest;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.service.Store;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Adapts the BlockDB server of {@code --url} to the interface that the PostgreSQL connector and the mirror use. */
public record RemoteLedgerServer(RemoteDatabase server) implements LedgerServer {
    @Override
    public Store store() {
        return server.store();
    }

    @Override
    public <T> T execute(ApiCall<T> call) throws IOException {
        return server.execute(call);
    }

    @Override
    public Watch watch(Function<@Nullable String, ApiRequest> request, LongConsumer pause) {
        return server.watch(request, pause::accept);
    }

    @Override
    public List<LedgerId> shards() throws IOException {
        RemoteShards shards = RemoteShards.of(new RemoteDatabaseProvider(server));
        return shards == null ? List.of() : shards.layout().ledgers();
    }

    @Override
    public String hostAndPort() {
        return server.hostAndPort();
    }
}
