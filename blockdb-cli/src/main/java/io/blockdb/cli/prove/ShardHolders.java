package io.blockdb.cli.prove;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The members that hold each shard, according to one server's cluster status. Unlike the shard layout, that status is
 * available without a signing key.
 */
final class ShardHolders {
    private final String self;
    private final List<? extends Map<?, ?>> shards;

    private ShardHolders(Map<?, ?> status) {
        this.self = String.valueOf(status.get("node_id"));
        this.shards = objects(status, "shards");
    }

    static ShardHolders ask(RemoteDatabase server) throws IOException {
        return new ShardHolders(server.fetchReport("/cluster/status"));
    }

    private static List<? extends Map<?, ?>> objects(Map<?, ?> parent, String name) {
        return parent.get(name) instanceof List<?> items
                ? items.stream()
                        .filter(Map.class::isInstance)
                        .map(item -> (Map<?, ?>) item)
                        .toList()
                : List.of();
    }

    /**
     * Returns the ledger ids in shard order. The list is empty without shards, or while the server lacks any of the
     * ids.
     */
    List<LedgerId> ledgers() {
        List<String> ids = shards.stream()
                .map(shard -> String.valueOf(shard.get("ledger_id")))
                .toList();
        return ids.contains("") ? List.of() : ids.stream().map(LedgerId::parse).toList();
    }

    /** Returns whether the queried server holds a replica of a shard. */
    boolean isHere(int shard) {
        return members(shard).contains(self);
    }

    /** Returns the members, other than the queried server, that hold a replica of a shard. */
    Set<String> others(int shard) {
        return members(shard).stream().filter(name -> !name.equals(self)).collect(Collectors.toSet());
    }

    private List<String> members(int shard) {
        return shard >= shards.size()
                ? List.of()
                : objects(shards.get(shard), "replicas").stream()
                        .map(replica -> String.valueOf(replica.get("id")))
                        .toList();
    }
}
