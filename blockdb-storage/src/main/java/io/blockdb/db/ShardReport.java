package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.proof.ShardLayout;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The result of verifying one replica of a shard.
 *
 * @param shard the shard's number
 * @param ledgerId the id of the shard's ledger in hex; empty if corruption makes it unreadable
 * @param nodeId the member whose replica was verified; empty if a directory was verified offline
 * @param report the result, with file paths relative to the shard's directory
 * @hidden
 */
@Internal
public record ShardReport(int shard, String ledgerId, String nodeId, VerifyReport report) {
    /** Creates a shard's report, and prefixes each failure reason and each note with the replica's name. */
    public static ShardReport of(int shard, String ledgerId, String nodeId, VerifyReport found) {
        String name = name(shard, nodeId);
        return new ShardReport(
                shard,
                ledgerId,
                nodeId,
                new VerifyReport(
                        found.blocks(),
                        found.entries(),
                        found.bytes(),
                        found.micros(),
                        found.direct(),
                        named(name, found.failures()),
                        found.failuresOmitted(),
                        found.notes().stream().map(note -> name + ": " + note).toList()));
    }

    /** Returns the name of a replica for messages, such as {@code shard 2 on node1}. */
    public static String name(int shard, String nodeId) {
        return "shard " + shard + (nodeId.isEmpty() ? "" : " on " + nodeId);
    }

    /** Returns copies of the failures, with each reason prefixed by the given name. */
    public static List<Failure> named(String name, List<Failure> failures) {
        return failures.stream()
                .map(each -> new Failure(
                        each.file(),
                        each.offset(),
                        each.height(),
                        each.sequence(),
                        each.table(),
                        each.key(),
                        each.expected(),
                        each.found(),
                        name + ": " + each.reason()))
                .toList();
    }

    /**
     * Returns the shard whose ledger a checkpoint refers to. A checkpoint of a foreign ledger is assigned to shard 0,
     * whose verification then reports it.
     */
    public static int shardOf(RootClaim claim, ShardLayout layout) {
        return Math.max(0, layout.shardOf(claim.checkpoint().origin().ledgerId()));
    }

    /** Returns a copy of the scope that contains only the given shard's checkpoints. */
    public static VerifyScope scopeOf(int shard, VerifyScope scope, ShardLayout layout) {
        return scope.withClaims(scope.claims().stream()
                .filter(claim -> shardOf(claim, layout) == shard)
                .toList());
    }

    /** Returns a map from each failure to the number of the shard in which it was found. */
    public static Map<Failure, Integer> shardsOfFailures(List<ShardReport> shards) {
        Map<Failure, Integer> found = new HashMap<>();
        shards.forEach(each -> each.report.failures().forEach(failure -> found.put(failure, each.shard)));
        return found;
    }

    /** Combines the reports of several shards into one. */
    public static VerifyReport total(List<ShardReport> shards) {
        List<VerifyReport> all = shards.stream().map(ShardReport::report).toList();
        return new VerifyReport(
                all.stream().mapToLong(VerifyReport::blocks).sum(),
                all.stream().mapToLong(VerifyReport::entries).sum(),
                all.stream().mapToLong(VerifyReport::bytes).sum(),
                all.stream().mapToLong(VerifyReport::micros).sum(),
                all.stream().allMatch(VerifyReport::direct),
                all.stream().flatMap(each -> each.failures().stream()).toList(),
                all.stream().mapToLong(VerifyReport::failuresOmitted).sum(),
                all.stream().flatMap(each -> each.notes().stream()).toList());
    }
}
