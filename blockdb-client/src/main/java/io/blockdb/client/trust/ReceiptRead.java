package io.blockdb.client.trust;

import io.blockdb.base.KeyText;
import io.blockdb.base.LedgerId;
import io.blockdb.client.AsOf;
import io.blockdb.client.ProvedReceipt;
import io.blockdb.client.StaleCheckpointException;
import io.blockdb.client.UnprovedException;
import io.blockdb.client.Verdict.Caveat;
import io.blockdb.client.trust.UntrustedEvidenceSource.Hint;
import io.blockdb.client.trust.UntrustedEvidenceSource.Hints;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateQuestion;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A verified read, in which each row is derived from its receipt. The server's listing is not trusted: it only carries
 * the receipts, or names the ones to fetch. Rows are therefore proved genuine, but not newest or complete.
 *
 * <p>Threading: not thread-safe.
 */
public final class ReceiptRead extends CheckedRead {
    /**
     * The maximum length in bytes of a key that is sent as both bounds of a scan. A request has space for one key of
     * any length but not for two, so a longer key gets no upper bound.
     */
    private static final int BOUND_MAX = 8000;

    private final AsOf requested;
    private final ReadMoment moment;
    private final Deque<Hint> hints = new ArrayDeque<>();

    /**
     * For each ledger, the trusted checkpoint at the time when the current page was requested. A receipt in that page
     * with an older checkpoint is stale.
     */
    private final Map<LedgerId, Checkpoint> beforePage = new HashMap<>();

    /**
     * Whether pages are requested with all members' signatures, because the responding member's signature proved
     * insufficient.
     */
    private boolean cosigned;

    /**
     * Whether the scan has encountered an erasable value. Later pages are then requested without receipts, since each
     * receipt of such a value must be fetched separately anyway.
     */
    private boolean erasable;

    private boolean listed;
    private @Nullable String cursor;
    private @Nullable ProvedReceipt receipt;

    /**
     * Starts a verified read, and resolves its point in time.
     *
     * @param now the time at which expiry is evaluated
     * @throws IllegalArgumentException if the query has a block count or a cursor
     */
    public ReceiptRead(TrustedDatabase trusted, StateQuestion question, AsOf requested, Instant now) {
        super(trusted, whole(question), requested.expiryTime(now));
        this.requested = requested;
        this.moment = new ReadMoment(trusted, question, requested, findings, false);
        if (question.kind() != StateQuestion.Kind.KEY) {
            findings.leavesOpen(Caveat.COMPLETENESS);
            checkPresent();
        }
    }

    private static StateQuestion whole(StateQuestion question) {
        if (question.at().isPresent() || question.atLeast() > 0 || question.cursor() != null) {
            throw new IllegalArgumentException("a verified read takes its moment from an AsOf, and has no pages");
        }
        return question;
    }

    /**
     * Checks that each queried ledger extends the trusted checkpoint. An empty result has no receipt, so nothing else
     * would reveal a fork or a rollback. Does nothing for a read that is pinned to heights, because those were already
     * checked.
     */
    private void checkPresent() {
        for (LedgerId id : moment.heights().isEmpty() ? trusted.ledgersOf(question) : List.<LedgerId>of()) {
            restOn(trusted.present(id));
        }
    }

    private void restOn(Checkpoint checkpoint) {
        findings.restsOn(checkpoint);
        if (moment.heights().isEmpty()) {
            findings.reaches(checkpoint.origin().ledgerId(), checkpoint.treeSize() - 1);
        }
    }

    /** Returns the receipt of the revision that {@link #last} returns, or null if there is none. */
    public @Nullable ProvedReceipt receipt() {
        return receipt;
    }

    @Override
    public String evidence() {
        return receipt == null ? "" : receipt.receipt().toJson();
    }

    @Override
    boolean fetch() {
        if (question.kind() == StateQuestion.Kind.KEY) {
            fetchKey();
            findings.leavesOpen(hasRows() ? Caveat.NEWEST : Caveat.ABSENCE);
            return false;
        }
        if (hints.isEmpty()) {
            return fetchNextListing();
        }
        Hint hint = hints.remove();
        checkOrder(hint);
        ProvedReceipt found = receiptOf(hint);
        if (question.kind() == StateQuestion.Kind.HISTORY) {
            return moment.includes(found.entry()) && addRevision(found);
        }
        findings.leavesOpen(Caveat.NEWEST);
        return addRevision(requireInMoment(found));
    }

    private void fetchKey() {
        byte[] key = question.key();
        if (moment.heights().isEmpty()) {
            trusted.reachFloor(trusted.ledgerOf(question.table(), key));
            ProvedReceipt newest = trusted.receiptIfShown(question.table(), key, null);
            if (newest == null) {
                checkPresent();
            } else {
                addRevision(newest);
            }
            return;
        }
        KeyRange range = KeyRange.between(key, key.length > BOUND_MAX ? null : Arrays.copyOf(key, key.length + 1));
        for (Hint hint : scan(range).entries()) {
            if (Arrays.equals(hint.key(), key)) {
                addRevision(requireInMoment(receiptOf(hint)));
                return;
            }
        }
    }

    /**
     * Fetches the next page of the server's unverified listing into {@link #hints}. Returns false if the last page was
     * already fetched.
     */
    private boolean fetchNextListing() {
        if (listed && cursor == null) {
            return false;
        }
        Hints page = question.kind() == StateQuestion.Kind.HISTORY
                ? trusted.source().history(question.table(), question.key(), cursor)
                : scan(LateRows.range(question));
        if (cursor != null && cursor.equals(page.cursor())) {
            throw UnprovedException.of("the listing makes no progress: the server returned the same cursor", "", null);
        }
        listed = true;
        cursor = page.cursor();
        hints.addAll(page.entries());
        return true;
    }

    private Hints scan(KeyRange range) {
        List<Long> heights = List.copyOf(moment.heights().values());
        boolean system = question.table().isSystem();
        boolean oneShard = heights.size() == 1 && trusted.all().size() > 1 && !system;
        LedgerId ledger = oneShard ? trusted.ledgersOf(question).get(0) : null;
        AsOf asOf = new AsOf(system && !heights.isEmpty() ? heights.subList(0, 1) : heights, null);
        UntrustedEvidenceSource source = trusted.source();
        if (question.kind() == StateQuestion.Kind.KEY) {
            return source.scan(ledger, question.table(), range, asOf, cursor, 1);
        }
        if (erasable) {
            return source.scan(ledger, question.table(), range, asOf, cursor, null);
        }
        for (LedgerId id : trusted.ledgersOf(question)) {
            Checkpoint remembered = trusted.remembered(id);
            if (remembered != null) {
                beforePage.put(id, remembered);
            }
        }
        return (cosigned || trusted.signatures() > 1 ? source.cosigned() : source)
                .scanWithReceipts(ledger, question.table(), range, asOf, cursor);
    }

    private void checkOrder(Hint hint) {
        if (!LateRows.range(question).contains(hint.key())) {
            throw UnprovedException.of(
                    "the server lists the key " + KeyText.of(hint.key()) + ", which was not asked for", "", null);
        }
        ProvedEntry previous = receipt == null ? null : receipt.entry();
        if (previous != null
                && (question.kind() == StateQuestion.Kind.HISTORY
                        ? hint.sequence() <= previous.sequence()
                        : Arrays.compareUnsigned(hint.key(), previous.key()) <= 0)) {
            throw UnprovedException.of(
                    "the server lists the key " + KeyText.of(hint.key()) + " twice, or out of order", "", null);
        }
    }

    /**
     * Returns the verified receipt of a listed entry. A receipt that came with the listing is fetched again if it is
     * stale or lacks signatures, since a separate request can remedy both. The receipt of an erasable value is always
     * fetched again, because the value may have been erased since the page arrived.
     */
    private ProvedReceipt receiptOf(Hint hint) {
        Receipt sent = hint.receipt();
        if (sent == null) {
            return fetchReceipt(hint);
        }
        byte[] salt = sent.salt();
        if (salt != null && salt.length > 0) {
            erasable = true;
            return fetchReceipt(hint);
        }
        try {
            Checkpoint before = beforePage.get(trusted.ledgerOf(question.table(), hint.key()));
            return trusted.checkListed(question.table(), hint.key(), hint.sequence(), sent, before);
        } catch (StaleCheckpointException stale) {
            return fetchReceipt(hint);
        } catch (UnprovedException e) {
            if (!TrustedDatabase.lacksSignatures(e)) {
                throw e;
            }
            cosigned = true;
            return fetchReceipt(hint);
        }
    }

    private ProvedReceipt fetchReceipt(Hint hint) {
        ProvedReceipt found = trusted.receiptIfShown(question.table(), hint.key(), hint.sequence());
        if (found == null) {
            throw UnprovedException.of(
                    "the server lists the key " + KeyText.of(hint.key()) + " at sequence " + hint.sequence()
                            + ", but has no receipt for it",
                    "",
                    null);
        }
        return found;
    }

    private static LedgerId ledgerOf(ProvedEntry entry) {
        return entry.checkpoint().origin().ledgerId();
    }

    private ProvedReceipt requireInMoment(ProvedReceipt found) {
        if (!moment.includes(found.entry())) {
            throw UnprovedException.of(
                    "the state at " + requested + " was asked for, but the key "
                            + KeyText.of(found.entry().key()) + " is from the later block "
                            + found.entry().height()
                            + (moment.lacksLateTransactions()
                                    ? ". Upgrade the server, so that it can show a transaction that ends there"
                                    : ""),
                    found.receipt().toJson(),
                    null);
        }
        return found;
    }

    /**
     * Adds a receipt's entry to the result as the next revision. Always returns true, for use as the result of
     * {@link #fetch}.
     */
    private boolean addRevision(ProvedReceipt found) {
        receipt = found;
        ProvedEntry entry = found.entry();
        restOn(entry.checkpoint());
        add(ledgerOf(entry), LateRows.revision(entry), isSalted(found.receipt().entry()));
        return true;
    }
}
