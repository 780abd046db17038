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
 * Decides how a node that belongs to no group gets into one. Every node asks all others what they hold, again and
 * again:
 *
 * <ul>
 *   <li>If one belongs to a group, the node joins that; of several generations the newest that has not lost.
 *   <li>If all have answered and none does, one node forms the group and the others join it: the one with the longest
 *       ledger, and of equal ones the one with the smallest name. After a recovery, the best {@link FormerLog} is
 *       applied before. That node goes on only if all others wait for it, and none has another history.
 *   <li>Otherwise it waits: a node that does not answer may hold the ledger.
 * </ul>
 */
public final class BootstrapPlanner {
    /** Follows each reason for waiting that outdated peer addresses can cause. */
    public static final String IF_MOVED =
            ". If the members' addresses have changed, start this server with --join and a current address";

    private static final Comparator<MemberInfo> SMALLEST_NAME_LAST =
            Comparator.comparing(MemberInfo::nodeId, Comparator.reverseOrder());

    private BootstrapPlanner() {}

    /** What a node does next. */
    public sealed interface Step {
        /** Joins the group of a member. */
        record Join(MemberInfo member) implements Step {
            public Join {
                assert member.group() != null : member;
            }
        }

        /** Waits until a node, which may be this one, has applied its former log. */
        record Replay(MemberInfo node) implements Step {}

        /** Waits until a node, which may be this one, has formed a group alone. The others then join it. */
        record Form(MemberInfo node) implements Step {}

        /** Waits, for the reason that is given. */
        record Wait(String reason, MemberIntent intent) implements Step {
            Wait(String reason) {
                this(reason, new MemberIntent.None());
            }
        }
    }

    /**
     * Decides.
     *
     * @param own what this node holds
     * @param answers what the others answered, null for each that did not
     * @param addresses their addresses, in the same order
     * @param joins whether this node only ever joins a running cluster
     * @throws IOException if the nodes hold different ledgers
     */
    static Step decide(MemberInfo own, List<@Nullable MemberInfo> answers, List<String> addresses, boolean joins)
            throws IOException {
        List<MemberInfo> known = new ArrayList<>();
        List<String> silent = new ArrayList<>();
        for (int i = 0; i < answers.size(); i++) {
            MemberInfo answer = answers.get(i);
            if (answer == null) {
                silent.add(addresses.get(i));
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
                // The advice below, or that of a refused join, would give up the ledger that is being recovered.
                return new Step.Wait(member.nodeId() + " at " + member.httpAddress()
                        + " serves another database: its ledger is " + member.ledgerId() + ", and this server recovers "
                        + own.ledgerId() + ". Correct that address in --peers");
            }
            if (!isLeftBehind(member, own)) {
                return new Step.Join(member);
            }
            return new Step.Wait(
                    member.leader().isEmpty()
                            ? member.nodeId()
                                    + " still belongs to the former cluster, which has no leader now. If that is lost for good, stop "
                                    + member.nodeId() + " and run 'cluster recover' on its data directory"
                            : FormerCluster.refusal(member));
        }
        if (!silent.isEmpty()) {
            return new Step.Wait("waiting for " + String.join(", ", silent) + " to answer" + IF_MOVED);
        }
        if (joins) {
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

    /** Whether a member belongs to a cluster that was given up. */
    private static boolean isLeftBehind(MemberInfo member, MemberInfo own) {
        FormerLog.End former = own.details().former();
        return member.details().supersededBy() >= 0
                || (former != null
                        && (former.groupId().equals(member.group())
                                || Generation.of(member.group()) < Generation.of(former.groupId())));
    }

    /** The next step of nodes that hold one ledger and belong to no group. There must be at least one. */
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
     * A peer without a group may have been wiped, and be on its way into a cluster that the founder does not know. So
     * each must say that it waits for the founder, or that it joins one of these servers. Release 0.1 says nothing.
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
     * Servers that have all lost their volumes must not begin another ledger, and an empty one must not copy a foreign
     * ledger.
     *
     * @param expected null if any ledger will do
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
     * Each of two histories may have acknowledged writes that the other lacks, so only the operator may give one up.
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
