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
 * @param shard the shard
 * @param ledgerId its ledger in hex; empty if damage hides it
 * @param nodeId the member whose replica was read; empty for a directory
 * @param report the result. Its files are relative to the directory of the shard
 * @hidden
 */
@Internal
public record ShardReport(int shard, String ledgerId, String nodeId, VerifyReport report) {
    /** The result for a ledger, with the name of the replica before each reason and each note. */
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

    /** What messages call a replica, such as {@code shard 2 on node1}. */
    public static String name(int shard, String nodeId) {
        return "shard " + shard + (nodeId.isEmpty() ? "" : " on " + nodeId);
    }

    /** The same failures with a name before each reason. */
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

    /** The shard that is compared with a checkpoint. Shard 0 gets that of a foreign ledger, and reports it. */
    public static int shardOf(RootClaim claim, ShardLayout layout) {
        return Math.max(0, layout.shardOf(claim.checkpoint().origin().ledgerId()));
    }

    /** The same scope with only the checkpoints of one shard. */
    public static VerifyScope scopeOf(int shard, VerifyScope scope, ShardLayout layout) {
        return scope.withClaims(scope.claims().stream()
                .filter(claim -> shardOf(claim, layout) == shard)
                .toList());
    }

    /** The shard of each failure. */
    public static Map<Failure, Integer> shardsOfFailures(List<ShardReport> shards) {
        Map<Failure, Integer> found = new HashMap<>();
        shards.forEach(each -> each.report.failures().forEach(failure -> found.put(failure, each.shard)));
        return found;
    }

    /** The results of several shards as one. */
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
