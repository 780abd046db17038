package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.client.AsOf;
import io.blockdb.client.ProvedBundle;
import io.blockdb.client.RefusedException;
import io.blockdb.client.UnprovedException;
import io.blockdb.client.Verdict.Caveat;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Demands;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.ProvedMoment;
import io.blockdb.service.Cut;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The point in time of a verified or proved read, resolved to the last block of each ledger. A signed checkpoint proves
 * that each block exists, and the heights are checked against the requested time or snapshot.
 *
 * <p>Threading: not thread-safe.
 */
final class ReadMoment {
    private final TrustedDatabase trusted;
    private final StateQuestion question;
    private final AsOf requested;
    private final Findings findings;
    private final List<LedgerId> queriedLedgers;
    private final Map<LedgerId, Long> heights = new LinkedHashMap<>();

    /**
     * The server's verified proof of this point in time. Null if none was requested, or the server's release has no
     * such proofs.
     */
    private @Nullable ProvedMoment provedMoment;

    /**
     * The ids of the late transactions: those that commit within the cross-shard snapshot, but have entries after the
     * snapshot. Null if the server's release cannot list them.
     */
    private @Nullable List<String> lateIds = List.of();

    /** The entries of the late transactions. Null until {@link #includes} first needs them. */
    private @Nullable List<ProvedMoment.LateEntry> lateEntries;

    /**
     * A late transaction: one that commits within the cross-shard snapshot, while the given entries lie after the
     * snapshot.
     */
    record Late(ProvedBundle bundle, List<ProvedMoment.LateEntry> entries) {}

    /**
     * Resolves and checks a point in time.
     *
     * @param cutOfPresent whether a read of the current state across several ledgers must also be pinned to a
     *     cross-shard snapshot
     * @throws RefusedException if the server has no such point in time
     * @throws IllegalArgumentException if the number of heights does not match the number of shards
     */
    ReadMoment(
            TrustedDatabase trusted, StateQuestion question, AsOf requested, Findings findings, boolean cutOfPresent) {
        this.trusted = trusted;
        this.question = question;
        this.requested = requested;
        this.findings = findings;
        this.queriedLedgers = trusted.ledgersOf(question);
        int given = requested.heights().size();
        int shards = trusted.all().size();
        if (given == 1 && queriedLedgers.size() == 1) {
            pinHeight(queriedLedgers.get(0), requested.heights().get(0));
        } else if (given > 0 && given != shards) {
            throw new IllegalArgumentException(
                    shards == 1
                            ? "'" + requested
                                    + "' is a cross-shard snapshot (cut), but this database has only one ledger; give a height or a date like 2026-06-30"
                            : "each shard has its own blocks: give " + shards + " heights with dots between them, not '"
                                    + requested + "'");
        } else if (!requested.equals(AsOf.NOW) || (cutOfPresent && queriedLedgers.size() > 1)) {
            fetchProof();
        }
        if (queriedLedgers.size() > 1) {
            findings.leavesOpen(Caveat.WHOLE_TRANSACTIONS);
        }
        heights.forEach((id, height) -> {
            if (queriedLedgers.contains(id)) {
                findings.reaches(id, height);
            }
        });
    }

    /**
     * Returns the height of the snapshot's last block in each ledger. Empty for a read of the current state that is not
     * pinned to a snapshot.
     */
    Map<LedgerId, Long> heights() {
        return heights;
    }

    /**
     * Returns the snapshot's heights in the ledgers that the query reads. Pins a read of the current state to the
     * newest blocks first, if it is not pinned yet.
     */
    Cut cut() {
        if (heights.isEmpty()) {
            fetchProof();
        }
        if (heights.isEmpty()) {
            throw UnprovedException.of("the server cannot name its newest block: upgrade the server", "", null);
        }
        return new Cut(queriedLedgers.stream().map(heights::get).toList());
    }

    /**
     * Returns the latest timestamp among the snapshot's last blocks, in microseconds since the Unix epoch. Null unless
     * the server has proved all their headers.
     */
    @Nullable
    Long timestamp() {
        if (provedMoment == null && trusted.all().size() == 1) {
            fetchProof();
        }
        return provedMoment == null || provedMoment.ledgers().stream().anyMatch(ledger -> ledger.timestamp() == null)
                ? null
                : Collections.max(provedMoment.ledgers().stream()
                        .map(ProvedMoment.Ledger::timestamp)
                        .toList());
    }

    /**
     * Returns whether a verified entry belongs to this snapshot, either by its height and timestamp or as the entry of
     * a late transaction.
     */
    boolean includes(ProvedEntry entry) {
        LedgerId ledger = entry.checkpoint().origin().ledgerId();
        Instant time = requested.time();
        if (entry.height() <= heights.getOrDefault(ledger, Long.MAX_VALUE)) {
            return time == null || entry.timestamp() <= CheckedRead.micros(time);
        }
        if (lateEntries == null) {
            lateEntries = late().stream()
                    .flatMap(transaction -> transaction.entries().stream())
                    .toList();
        }
        return lateEntries.stream()
                .anyMatch(each -> each.ledger().equals(ledger) && each.sequence() == entry.sequence());
    }

    /** Returns whether this is a cross-shard snapshot from a server whose release cannot list the late transactions. */
    boolean lacksLateTransactions() {
        return lateIds == null;
    }

    /** Pins a ledger to a height, after checking against a signed checkpoint that the block exists. */
    private void pinHeight(LedgerId id, long height) {
        Checkpoint checkpoint = trusted.newest(id, height + 1);
        if (checkpoint.treeSize() <= height) {
            throw RefusedException.missingMoment((trusted.all().size() > 1 ? "ledger " + id + " has" : "there is")
                    + " no block " + height + ": the newest is "
                    + (trusted.present(id).treeSize() - 1));
        }
        findings.restsOn(checkpoint);
        heights.put(id, height);
    }

    private void fetchProof() {
        List<Long> floors = trusted.all().stream().map(trusted::floor).toList();
        try {
            Optional<ProvedMoment> moment =
                    trusted.cosignedIfNeeded(from -> Optional.ofNullable(from.moment(question.table(), requested))
                            .map(proof -> checked(proof, floors)));
            moment.ifPresentOrElse(this::accept, this::resolveOnOlderServer);
        } catch (RefusedException e) {
            if (!e.isMissingMoment()) {
                throw e;
            }
            // Check for a rollback or fork first. Either would also explain the missing block, and is more serious than
            // a wrong request.
            queriedLedgers.forEach(trusted::present);
            throw e;
        }
    }

    private ProvedMoment checked(MomentProof proof, List<Long> floors) {
        Instant time = requested.time();
        ProvedMoment moment;
        try {
            moment = proof.verify(trusted.keys(), time == null ? null : CheckedRead.micros(time));
        } catch (ProofException e) {
            throw UnprovedException.of("the moment is not proved: " + e.getMessage(), notes(proof), e);
        }
        List<LedgerId> found =
                moment.ledgers().stream().map(ProvedMoment.Ledger::id).toList();
        if (!found.equals(trusted.all())) {
            throw UnprovedException.of(
                    "the moment must be of the ledgers " + trusted.all() + ", but is of " + found, notes(proof), null);
        }
        for (int shard = 0; shard < found.size(); shard++) {
            ProvedMoment.Ledger ledger = moment.ledgers().get(shard);
            long blocks = requested.equals(AsOf.NOW)
                    ? ledger.height() + 1
                    : ledger.checkpoint().treeSize();
            if (blocks < floors.get(shard)) {
                // If the ledger has forked, this throws the more informative conflict.
                trusted.present(ledger.id());
                throw TrustedDatabase.tooOld(ledger.id(), blocks, floors.get(shard), notes(proof));
            }
            if (!requested.heights().isEmpty()
                    && ledger.height() != requested.heights().get(shard)) {
                throw UnprovedException.of(
                        "the cut " + requested + " was asked for, but the answer has block " + ledger.height()
                                + " for shard " + shard,
                        notes(proof),
                        null);
            }
        }
        return moment;
    }

    private static String notes(MomentProof proof) {
        return String.join(
                "\n",
                proof.ledgers().stream().map(MomentProof.Ledger::checkpoint).toList());
    }

    private void accept(ProvedMoment moment) {
        for (ProvedMoment.Ledger ledger : moment.ledgers()) {
            trusted.trust(ledger.checkpoint());
            findings.restsOn(ledger.checkpoint());
            heights.put(ledger.id(), ledger.height());
            if (requested.time() == null || !queriedLedgers.contains(ledger.id())) {
                continue;
            }
            if (!ledger.timeProved()) {
                findings.leavesOpen(Caveat.TIME);
            } else if (ledger.height() + 1 == ledger.checkpoint().treeSize()) {
                findings.leavesOpen(Caveat.LAST_BLOCK);
            }
            if (moment.ledgers().size() > 1) {
                findings.leavesOpen(Caveat.SHARD_TIME);
            }
        }
        provedMoment = moment;
        lateIds = moment.late().stream().distinct().toList();
    }

    /**
     * Resolves the point in time on a server whose release has no proofs for it. The server's mapping from a time to
     * heights is unproved, which the verdict records.
     */
    private void resolveOnOlderServer() {
        if (requested.equals(AsOf.NOW)) {
            return;
        }
        List<LedgerId> all = trusted.all();
        List<Long> named = requested.heights();
        if (requested.time() != null) {
            findings.leavesOpen(Caveat.TIME);
            try {
                named = trusted.source()
                        .scan(null, question.table(), KeyRange.all(), requested, null, 1)
                        .heights();
            } catch (RefusedException e) {
                throw e.error().equals("NotFound")
                        ? RefusedException.missingMoment("there is no state at " + requested)
                        : e;
            }
        }
        if (named.size() != all.size() || named.stream().anyMatch(height -> height < 0)) {
            throw UnprovedException.of("the server names no block of each ledger for " + requested, "", null);
        }
        for (int shard = 0; shard < all.size(); shard++) {
            pinHeight(all.get(shard), named.get(shard));
        }
        lateIds = all.size() > 1 ? null : List.of();
    }

    /**
     * Fetches and checks the bundles of the late transactions: those that commit within the snapshot, but have entries
     * after the snapshot.
     */
    List<Late> late() {
        List<Late> all = new ArrayList<>();
        for (String id : lateIds == null ? List.<String>of() : lateIds) {
            ProvedBundle bundle = trusted.bundle(id, Demands.NONE);
            try {
                all.add(new Late(bundle, ProvedMoment.lateEntries(heights, bundle.transaction())));
            } catch (ProofException e) {
                throw UnprovedException.of(
                        "the moment is not proved: " + e.getMessage(),
                        bundle.bundle().toJson(),
                        e);
            }
            bundle.transaction()
                    .parts()
                    .forEach(part -> findings.restsOn(part.outcome().checkpoint()));
        }
        return all;
    }
}
