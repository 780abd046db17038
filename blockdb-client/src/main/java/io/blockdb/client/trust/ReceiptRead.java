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
 * A verified read: each row comes from its receipt. The source's listing is not trusted: it only brings the receipts,
 * or says which ones to fetch.
 *
 * <p>Threading: one thread at a time.
 */
public final class ReceiptRead extends CheckedRead {
    /** A request has room for one key of any length, but not for two. */
    private static final int BOUND_MAX = 8000;

    private final AsOf asked;
    private final ReadMoment moment;
    private final Deque<Hint> hints = new ArrayDeque<>();

    /**
     * For each ledger, the checkpoint that was remembered when the current page was requested. Its receipts must not be
     * older.
     */
    private final Map<LedgerId, Checkpoint> beforePage = new HashMap<>();

    /** Whether the signature of the member that answers has turned out to be insufficient. */
    private boolean cosigned;

    /** Whether the scan has met an erasable value. Later pages are then requested without receipts. */
    private boolean erasable;

    private boolean listed;
    private @Nullable String cursor;
    private @Nullable ProvedReceipt receipt;

    /**
     * Finds the moment of a read.
     *
     * @param now decides what has expired
     * @throws IllegalArgumentException if the question names blocks or a page
     */
    public ReceiptRead(TrustedDatabase trusted, StateQuestion question, AsOf asked, Instant now) {
        super(trusted, whole(question), asked.expiryTime(now));
        this.asked = asked;
        this.moment = new ReadMoment(trusted, question, asked, findings, false);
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

    /** Without a receipt, a checkpoint must show that the ledger is the remembered one. */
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

    /** The receipt of {@link #last}. */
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
            return list();
        }
        Hint hint = hints.remove();
        checkOrder(hint);
        ProvedReceipt found = receiptOf(hint);
        if (question.kind() == StateQuestion.Kind.HISTORY) {
            return moment.includes(found.entry()) && take(found);
        }
        findings.leavesOpen(Caveat.NEWEST);
        return take(requireInMoment(found));
    }

    private void fetchKey() {
        byte[] key = question.key();
        if (moment.heights().isEmpty()) {
            trusted.reachFloor(trusted.ledgerOf(question.table(), key));
            ProvedReceipt newest = trusted.receiptIfShown(question.table(), key, null);
            if (newest == null) {
                checkPresent();
            } else {
                take(newest);
            }
            return;
        }
        KeyRange range = KeyRange.between(key, key.length > BOUND_MAX ? null : Arrays.copyOf(key, key.length + 1));
        for (Hint hint : scan(range).entries()) {
            if (Arrays.equals(hint.key(), key)) {
                take(requireInMoment(receiptOf(hint)));
                return;
            }
        }
    }

    /** Fetches the next hints. Returns false if there are no more. */
    private boolean list() {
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
     * A listed receipt that is stale or lacks signatures is requested again by itself, which can remedy both. So is
     * that of an erasable value, because the value may have been erased since the page arrived.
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
                    "the state at " + asked + " was asked for, but the key "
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

    /** Makes a receipt the next revision. Returns true. */
    private boolean take(ProvedReceipt found) {
        receipt = found;
        ProvedEntry entry = found.entry();
        restOn(entry.checkpoint());
        add(ledgerOf(entry), LateRows.revision(entry), isSalted(found.receipt().entry()));
        return true;
    }
}
