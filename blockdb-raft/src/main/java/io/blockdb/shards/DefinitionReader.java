package io.blockdb.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.KeyRange;
import io.blockdb.raft.calls.ReleasedTexts;
import io.blockdb.service.Definition;
import io.blockdb.service.NotServedException;
import io.blockdb.shards.DefinitionVersions.Version;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads definitions (tables, indexes, constraints, retention rules and legal holds) from the shards, and determines
 * which shard has the newest version of one.
 *
 * <p>Threading: thread-safe. Calls block.
 */
record DefinitionReader(ShardRouter router) {
    private static final int PAGE = 1000;

    /** Returns all definitions of one kind that a shard has. */
    Map<Definition.Id, Definition> list(int shard, Definition.Kind kind) throws IOException {
        Map<Definition.Id, Definition> all = new HashMap<>();
        ShardScanSpec rest = new ShardScanSpec(kind.table(), KeyRange.all(), false, false, false);
        for (boolean more = true; more; ) {
            ShardScanSpec pageSpec = rest;
            ShardReader.Page page = router.read(shard, reader -> reader.list(pageSpec, PAGE, null));
            for (ShardRow row : page.rows()) {
                Definition.Id id = new Definition.Id(kind, new String(row.key(), UTF_8));
                all.put(id, parse(shard, id, row));
                rest = pageSpec.after(row.key());
            }
            more = page.more();
        }
        return all;
    }

    private Definition parse(int shard, Definition.Id id, ShardRow row) throws IOException {
        ShardRow whole = row.leftOut() == 0
                ? row
                : router.read(shard, reader -> reader.fetch(id.kind().table(), row.key(), row.sequence()));
        return Definition.parse(id, whole.value());
    }

    /** Returns the newest entry of a definition in a shard, or empty if the shard has none. */
    Optional<CrossShardReads.LocatedRow> entry(int shard, Definition.Id id) throws IOException {
        return router.read(shard, reader -> reader.find(id.kind().table(), id.key(), null));
    }

    Version version(int shard, Definition.Id id) throws IOException {
        ShardRow row = entry(shard, id).map(CrossShardReads.LocatedRow::row).orElse(null);
        return row == null
                ? new Version(shard, -1, new Definition(id, null))
                : new Version(shard, row.sequence(), parse(shard, id, row));
    }

    /**
     * Reads one definition from several shards. A concurrent schema change appears in all the versions or in none. To
     * ensure that, shard 0, which holds the commit record, is read before and after the other shards, until both
     * results agree. Each read first resolves the prepared transactions that already have an outcome.
     *
     * @param shards in ascending order, beginning with shard 0
     */
    DefinitionVersions versions(Definition.Id id, List<Integer> shards) throws IOException {
        for (; ; ) {
            List<Version> all = new ArrayList<>(List.of(version(0, id)));
            all.addAll(router.each(shards.subList(1, shards.size()), shard -> version(shard, id)));
            if (all.get(0).isUnchangedIn(version(0, id))) {
                DefinitionVersions found = new DefinitionVersions(all, null);
                return found.agree() ? found : new DefinitionVersions(all, newest(all));
            }
        }
    }

    private @Nullable Version newest(List<Version> all) throws IOException {
        for (Version candidate : all) {
            boolean wins = candidate.hasEntry();
            for (Version other : all) {
                wins = wins && (candidate.agreesWith(other) || isNewer(candidate, other));
            }
            if (wins) {
                return candidate;
            }
        }
        return null;
    }

    /**
     * Returns whether {@code one} is provably newer than {@code other}. Every schema change is a transaction on all
     * shards. So {@code one} is newer if its shard has committed the transaction that wrote {@code other}, but not the
     * other way round. This needs neither a clock nor a record of the restore.
     */
    private boolean isNewer(Version one, Version other) throws IOException {
        if (!other.hasEntry()) {
            return true;
        }
        String own = transactionOf(one);
        if (own != null && hasCommitted(other.shard(), own)) {
            return false;
        }
        String theirs = transactionOf(other);
        if (theirs != null) {
            return hasCommitted(one.shard(), theirs);
        }
        // A proved table's newest entry is usually a table root, which is written outside any transaction.
        return own != null && one.definition().id().kind() == Definition.Kind.PROVED;
    }

    /**
     * Returns the id of the transaction that wrote a version. Returns null if none did, or if the responding member
     * runs release 0.4.0.
     */
    private @Nullable String transactionOf(Version version) throws IOException {
        return router.read(version.shard(), reader -> {
                    try {
                        return reader.transactionOf(version.sequence());
                    } catch (NotServedException e) {
                        if (!ReleasedTexts.saysUnknownCall(e, "Source.transactionOf")) {
                            throw e; // The router then tries another replica.
                        }
                        return Optional.<String>empty();
                    }
                })
                .orElse(null);
    }

    private boolean hasCommitted(int shard, String transaction) throws IOException {
        return router.step(shard, participant -> participant.outcome(transaction))
                .filter(outcomeEntry -> outcomeEntry.outcome().committed())
                .isPresent();
    }
}
