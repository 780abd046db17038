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
 * Reads the definitions of shards, and finds out which of two versions is the newer one.
 *
 * <p>Threading: any thread. Calls block.
 */
record DefinitionReader(ShardRouter router) {
    private static final int PAGE = 1000;

    /** All definitions of a kind in a shard. */
    Map<Definition.Id, Definition> list(int shard, Definition.Kind kind) throws IOException {
        Map<Definition.Id, Definition> all = new HashMap<>();
        ShardScanSpec rest = new ShardScanSpec(kind.table(), KeyRange.all(), false, false, false);
        for (boolean more = true; more; ) {
            ShardScanSpec asked = rest;
            ShardReader.Page page = router.read(shard, source -> source.list(asked, PAGE, null));
            for (ShardRow row : page.rows()) {
                Definition.Id id = new Definition.Id(kind, new String(row.key(), UTF_8));
                all.put(id, parse(shard, id, row));
                rest = asked.after(row.key());
            }
            more = page.more();
        }
        return all;
    }

    private Definition parse(int shard, Definition.Id id, ShardRow row) throws IOException {
        ShardRow whole = row.leftOut() == 0
                ? row
                : router.read(shard, source -> source.fetch(id.kind().table(), row.key(), row.sequence()));
        return Definition.parse(id, whole.value());
    }

    /** The newest entry of a definition in a shard. */
    Optional<CrossShardReads.LocatedRow> entry(int shard, Definition.Id id) throws IOException {
        return router.read(shard, source -> source.find(id.kind().table(), id.key(), null));
    }

    Version version(int shard, Definition.Id id) throws IOException {
        ShardRow row = entry(shard, id).map(CrossShardReads.LocatedRow::row).orElse(null);
        return row == null
                ? new Version(shard, -1, new Definition(id, null))
                : new Version(shard, row.sequence(), parse(shard, id, row));
    }

    /**
     * The versions of a definition. A change that is being committed is in all of them or in none: shard 0 decides it,
     * and is the same before and after the others are read. Each read first ends the parts that are decided.
     *
     * @param shards in their order, beginning with shard 0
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
     * Each change is a transaction of all shards. So a shard is ahead if it has committed the other's last change,
     * while the other lacks its own. That needs neither a clock nor the record of a restore.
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
        // The newest entry of a proved table is mostly a root, which no transaction has written.
        return own != null && one.definition().id().kind() == Definition.Kind.PROVED;
    }

    /** Null if no transaction has written the entry, or if a member of 0.4.0 answers. */
    private @Nullable String transactionOf(Version version) throws IOException {
        return router.read(version.shard(), source -> {
                    try {
                        return source.transactionOf(version.sequence());
                    } catch (NotServedException e) {
                        if (!ReleasedTexts.saysUnknownCall(e, "Source.transactionOf")) {
                            throw e; // The next replica is asked.
                        }
                        return Optional.<String>empty();
                    }
                })
                .orElse(null);
    }

    private boolean hasCommitted(int shard, String transaction) throws IOException {
        return router.step(shard, participant -> participant.outcome(transaction))
                .filter(ending -> ending.outcome().committed())
                .isPresent();
    }
}
