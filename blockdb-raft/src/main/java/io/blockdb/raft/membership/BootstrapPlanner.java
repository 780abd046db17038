package io.blockdb.raft.membership;

import io.blockdb.base.LedgerId;
import io.blockdb.raft.calls.MemberIntent;
import io.blockdb.raft.calls.ReleasedTexts;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.log.Generation;
import io.blockdb.raft.recovery.FormerLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a server without a Raft group forms one, joins one or waits. Each such server repeatedly queries all
 * its peers, and applies these rules:
 * <ul>
 *   <li>If a peer belongs to a group, the server joins that group. Among several generations, it picks the newest that
 *       has not been superseded. A recovering server never joins the group that it is replacing, or an older one.
 *   <li>If all peers have responded and none has a group, the server with the longest ledger becomes the
 *       <i>founder</i>, and ties go to the smallest node ID. The founder forms the group, and the others join it. In a
 *       recovery, the most up-to-date {@link FormerLog} is replayed first. The founder proceeds only if all peers are
 *       waiting for it, and none has a forked history.
 *   <li>Otherwise the server waits, because a peer that does not respond may hold the ledger.
 * </ul>
 */
public final class BootstrapPlanner {
    /** The advice that is appended to a reason for waiting, if outdated peer addresses could be the cause. */
    public static final String IF_MOVED =
            ". If the members' addresses have changed, start this server with --join and a current address";

    private static final Comparator<MemberInfo> SMALLEST_NAME_LAST =
            Comparator.comparing(MemberInfo::nodeId, Comparator.reverseOrder());

    private BootstrapPlanner() {}

    /** The next bootstrap step of a server without a Raft group. */
    public sealed interface Step {
        /** Join the Raft group that {@code member} belongs to. */
        record Join(MemberInfo member) implements Step {
            public Join {
                assert member.group() != null : member;
            }
        }

        /** Wait until {@code node}, which may be this server, has replayed its Raft log from before the recovery. */
        record Replay(MemberInfo node) implements Step {}

        /**
         * Wait until {@code node}, which may be this server, has formed a single-member group. The other servers then
         * join it.
         */
        record Form(MemberInfo node) implements Step {}

        /** Wait for the given reason, and meanwhile report {@code intent} to the peers. */
        record Wait(String reason, MemberIntent intent) implements Step {
            Wait(String reason) {
                this(reason, new MemberIntent.None());
            }
        }
    }

    /**
     * Chooses this server's next bootstrap step from its peers' status.
     *
     * @param own this server's status
     * @param responses the peers' status, with null for each peer that did not respond
     * @param addresses the peers' Raft addresses, in the same order
     * @param joinOnly whether this server may only join a running cluster, and never form one
     * @throws IOException if the servers hold different ledgers, or two have the same node ID
     */
    static Step decide(MemberInfo own, List<@Nullable MemberInfo> responses, List<String> addresses, boolean joinOnly)
            throws IOException {
        List<MemberInfo> known = new ArrayList<>();
        List<String> unreachable = new ArrayList<>();
        for (int i = 0; i < responses.size(); i++) {
            MemberInfo answer = responses.get(i);
            if (answer == null) {
                unreachable.add(addresses.get(i));
            } else {
                known.add(answer);
            }
        }
        MemberInfo member = known.stream()
                .filter(node -> node.group() != null)
                .max(Comparator.comparing((MemberInfo node) -> node.details().supersededBy() < 0)
                        .thenComparingLong(node -> Generation.of(node.group()))
                        .thenComparing(node -> !node.leader().isEmpty()))
                .orElse(null);
        if (member != null) {
            if (own.details().former() != null && holdDifferentLedgers(member, own)) {
                // Wait with a message of its own. The advice below, or that after a rejected join, would make the
                // operator discard the ledger being recovered.
                return new Step.Wait(member.nodeId() + " at " + member.httpAddress()
                        + " serves another database: its ledger is " + member.ledgerId() + ", and this server recovers "
                        + own.ledgerId() + ". Correct that address in --peers");
            }
            if (!isInAbandonedCluster(member, own)) {
                return new Step.Join(member);
            }
            return new Step.Wait(
                    member.leader().isEmpty()
                            ? member.nodeId()
                                    + " still belongs to the former cluster, which has no leader now. If that is lost for good, stop "
                                    + member.nodeId() + " and run 'cluster recover' on its data directory"
                            : FormerCluster.refusal(member));
        }
        if (!unreachable.isEmpty()) {
            return new Step.Wait("waiting for " + String.join(", ", unreachable) + " to answer" + IF_MOVED);
        }
        if (joinOnly) {
            List<String> awaited = known.stream().map(MemberInfo::raftAddress).toList();
            return new Step.Wait(
                    ReleasedTexts.awaitsCluster(awaited) + ", so this server is waiting",
                    new MemberIntent.AwaitsCluster(awaited));
        }
        known.add(own);
        requireOneLedger(known);
        return among(known);
    }

    private static boolean holdDifferentLedgers(MemberInfo one, MemberInfo other) {
        return !one.ledgerId().isEmpty()
                && !other.ledgerId().isEmpty()
                && !one.ledgerId().equals(other.ledgerId());
    }

    /**
     * Returns whether {@code member} belongs to an abandoned cluster: a superseded one, the one that this server is
     * recovering, or an older one.
     */
    private static boolean isInAbandonedCluster(MemberInfo member, MemberInfo own) {
        FormerLog.End former = own.details().former();
        return member.details().supersededBy() >= 0
                || (former != null
                        && (former.groupId().equals(member.group())
                                || Generation.of(member.group()) < Generation.of(former.groupId())));
    }

    /**
     * Chooses the server that must replay its former Raft log or, if no replay is pending, the founder. The list must
     * not be empty, and its servers must hold the same ledger and have no Raft group.
     */
    public static Step among(List<MemberInfo> nodes) {
        MemberInfo bestLog = nodes.stream()
                .filter(node -> node.details().former() != null)
                .max(Comparator.comparing(BootstrapPlanner::former, FormerLog.End.ORDER)
                        .thenComparing(SMALLEST_NAME_LAST))
                .orElse(null);
        if (bestLog != null && !former(bestLog).replayed()) {
            return new Step.Replay(bestLog);
        }
        return new Step.Form(nodes.stream()
                .max(Comparator.comparingLong(MemberInfo::blocks).thenComparing(SMALLEST_NAME_LAST))
                .orElseThrow());
    }

    /**
     * Checks that every peer agrees to a new cluster. A peer without a group may have been wiped, and be joining a
     * cluster that is unknown to the founder. Each peer must therefore report either that it is waiting for the
     * founder, or that it would join only the founder and these peers. Peers of release 0.1 report no intent, and are
     * exempt.
     */
    static void requireAwaited(MemberInfo founder, List<MemberInfo> peers) throws IOException {
        List<String> founders = new ArrayList<>(List.of(founder.raftAddress()));
        peers.forEach(peer -> founders.add(peer.raftAddress()));
        for (MemberInfo peer : peers) {
            boolean waits = peer.intent() instanceof MemberIntent.AwaitsCluster joins
                    ? !joins.raftAddresses().isEmpty() && founders.containsAll(joins.raftAddresses())
                    : peer.intent().equals(new MemberIntent.AwaitsFounder(founder.nodeId()));
            if (!waits && !peer.details().equals(MemberInfo.Details.UNKNOWN)) {
                throw new IOException("waiting for " + peer.nodeId()
                        + " to agree to a new cluster; see /health on that node for details" + IF_MOVED);
            }
        }
    }

    /**
     * Enforces the setting {@code database.ledger_id}. It prevents servers that have all lost their volumes from
     * creating a new ledger, and an empty server from copying the wrong one.
     *
     * @param expected the configured ledger ID; null accepts any ledger
     * @param source the server that would form the cluster, or a member of the cluster to join
     */
    static void requireLedger(@Nullable LedgerId expected, MemberInfo source) throws IOException {
        if (expected == null || expected.toString().equals(source.ledgerId())) {
            return;
        }
        String problem = "database.ledger_id: expected ledger " + expected + ", but ";
        if (!source.ledgerId().isEmpty()) {
            throw new IOException(
                    problem + source.nodeId() + " at " + source.httpAddress() + " holds ledger " + source.ledgerId()
                            + ". Correct that address in --peers or --join, or that server's data directory");
        }
        throw new IOException(
                source.group() != null
                        ? "waiting for " + source.nodeId() + " to fetch the ledger of its cluster"
                        : problem
                                + "all members are empty, so no cluster forms. Start one with the volume or the --data-dir that"
                                + " has the ledger. If it is lost, stop one member, empty its data directory, and run"
                                + " 'blockdb-cli restore' there");
    }

    /**
     * Checks that every server's ledger is a prefix of the founder's. Either side of a fork may have acknowledged
     * writes that the other lacks, so only the operator may discard one.
     */
    public static void requireOneHistory(MemberInfo founder, LifecycleRunner.Replica ledger, List<MemberInfo> nodes)
            throws IOException {
        for (MemberInfo node : nodes) {
            if (node.blocks() > 0 && !ledger.hasHeadOf(node)) {
                throw new IOException(founder.nodeId() + " and " + node.nodeId() + " hold two histories of ledger "
                        + founder.ledgerId() + ", so no cluster forms. Stop both. 'blockdb-cli cluster compare' lists"
                        + " their writes, and 'cluster choose --other' gives one history up");
            }
        }
    }

    private static FormerLog.End former(MemberInfo node) {
        return Objects.requireNonNull(node.details().former());
    }

    private static void requireOneLedger(List<MemberInfo> nodes) throws IOException {
        TreeSet<String> ledgers = new TreeSet<>();
        TreeSet<String> ids = new TreeSet<>();
        TreeSet<String> names = new TreeSet<>();
        for (MemberInfo node : nodes) {
            if (!names.add(node.nodeId())) {
                throw new IOException(
                        "two nodes of this cluster are called '" + node.nodeId() + "'; give each its own --cluster-id."
                                + " A server that changes its name needs an empty data directory");
            }
            if (!node.ledgerId().isEmpty()) {
                ids.add(node.ledgerId());
                ledgers.add(node.ledgerId() + " on " + node.nodeId());
            }
        }
        if (ids.size() > 1) {
            throw new IOException("these nodes hold different ledgers: " + String.join(", ", ledgers)
                    + ". Keep one, and start the others with an empty data directory");
        }
    }
}
