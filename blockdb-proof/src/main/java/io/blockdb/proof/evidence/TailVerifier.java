package io.blockdb.proof.evidence;

import io.blockdb.base.Hash;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateVerifier;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks a {@link TailedProof}, which proves a key's current value from the table's latest root and the entries written
 * since (the <i>tail</i>). It follows the steps of LEDGER.md, section The tail, and uses no I/O and no clock.
 *
 * <p>Threading: thread-safe.
 */
public final class TailVerifier {
    private TailVerifier() {}

    /**
     * The proved current state of one key.
     *
     * @param newest the key's newest revision, even if that is a deletion or has expired; null if the key has none
     * @param leaf the leaf data of that revision; null if {@code newest} is null
     * @param page what the state proof shows without the tail
     * @param tail the verified tail; null if the proof has none
     */
    public record Result(
            @Nullable ProvedRevision newest,
            byte @Nullable [] leaf,
            ProvedState page,
            @Nullable ProvedTail tail) {
        /** Returns the block count of the proved snapshot: the result is the key's state after this many blocks. */
        public long at() {
            return tail == null ? page.at() : tail.count().treeSize();
        }

        /**
         * Returns the proof's newest checkpoint: that of the tail's count, or of the state proof if there is no tail.
         */
        public Checkpoint checkpoint() {
            return tail == null ? page.checkpoint() : tail.count();
        }
    }

    /**
     * Checks a proof against the caller's own query, and returns the key's newest revision.
     *
     * @param question a query for the newest revision of one key, without {@link StateQuestion#at()}
     * @param known the previously verified tail of this table and ledger that the request named, or null
     * @throws ProofException if the proof is not valid or does not answer this query
     */
    public static Result verify(TailedProof proof, StateQuestion question, Keyring keys, @Nullable ProvedTail known)
            throws ProofException {
        if (question.kind() != StateQuestion.Kind.KEY || question.at().isPresent()) {
            throw new IllegalArgumentException("only the present of one key has a tail");
        }
        TailedProof.Tail shown = proof.tail();
        ProvedState page = StateVerifier.verify(proof.page(), shown == null ? question : question.atLeast(0), keys);
        if (shown == null) {
            return ofRoot(proof.page(), page, null);
        }
        Checkpoint count = parse(shown.count(), known);
        keys.of(proof.page().receipt()).verify(count);
        long counted = counted(count, question, page.at());
        if (!continues(page.checkpoint(), count, shown.rootPath())) {
            throw refusal("the count does not continue the checkpoint of the root");
        }
        NavigableMap<Long, ProvedTail.Entry> entries = knownEntries(known, shown.knownPath(), count, page.at());
        Receipt newestReceipt = null;
        ProvedEntry newestEntry = null;
        long previous = -1;
        for (Receipt receipt : shown.receipts()) {
            ProvedEntry entry = entry(receipt, count, question, page.at());
            if (entry.sequence() <= previous) {
                throw refusal("entry " + entry.sequence() + " of the tail is doubled or out of order");
            }
            previous = entry.sequence();
            entries.put(previous, new ProvedTail.Entry(entry));
            if (Arrays.equals(entry.key(), question.key())) {
                newestReceipt = receipt;
                newestEntry = entry;
            }
        }
        if (entries.size() != counted) {
            throw refusal("the signers count " + counted + " entries since the root, the tail has " + entries.size());
        }
        for (ProvedTail.Entry later : entries.tailMap(newestReceipt == null ? -1 : newestReceipt.sequence(), false)
                .values()) {
            if (Arrays.equals(later.key(), question.key())) {
                throw refusal("the tail lacks the receipt of the key's newest entry, " + later.sequence());
            }
        }
        ProvedTail tail = new ProvedTail(count, page.at(), List.copyOf(entries.values()));
        return newestReceipt == null || newestEntry == null
                ? ofRoot(proof.page(), page, tail)
                : new Result(revision(newestEntry), newestReceipt.entry(), page, tail);
    }

    private static Result ofRoot(StateProof proof, ProvedState page, @Nullable ProvedTail tail) {
        return page.revisions().isEmpty()
                ? new Result(null, null, page, tail)
                : new Result(page.revisions().get(0), proof.entries().get(0).leaf(), page, tail);
    }

    private static Checkpoint parse(String note, @Nullable ProvedTail known) throws ProofException {
        try {
            return known != null && known.count().note().equals(note) ? known.count() : Checkpoint.parse(note);
        } catch (MalformedException e) {
            throw refusal("the count of the tail is no checkpoint: " + e.getMessage());
        }
    }

    /**
     * Checks that the signed entry count covers the queried table from block {@code start} to the last block of the
     * checkpoint {@code signed}, and is recent enough. Returns the counted number of entries.
     */
    private static long counted(Checkpoint signed, StateQuestion question, long start) throws ProofException {
        EntryCount count = EntryCount.in(signed);
        if (count == null || !count.table().equals(EntryCount.hashOf(question.table()))) {
            throw refusal("the tail has no count of table '" + question.table() + "'");
        }
        if (count.start() != start || count.end() != signed.treeSize()) {
            throw refusal("the count covers the blocks from " + count.start() + " to before " + count.end()
                    + ", expected " + start + " to before " + signed.treeSize());
        }
        if (count.end() < question.atLeast()) {
            throw refusal("it is too old: it shows the state after " + count.end() + " blocks, the question needs "
                    + question.atLeast());
        }
        if (count.entries() > TailedProof.ENTRIES_MAX) {
            throw refusal("a tail has at most " + TailedProof.ENTRIES_MAX + " entries, this one " + count.entries());
        }
        return count.entries();
    }

    private static boolean continues(Checkpoint older, Checkpoint newer, List<Hash> path) {
        return new ConsistencyProof(older.treeSize(), newer.treeSize(), path).proves(older.root(), newer.root());
    }

    /**
     * Returns the previously verified entries from block {@code start} on, keyed by sequence. They are reused only if
     * {@code path} proves that the checkpoint {@code count} extends the checkpoint under which they were verified. A
     * null path reuses none.
     */
    private static NavigableMap<Long, ProvedTail.Entry> knownEntries(
            @Nullable ProvedTail known, @Nullable List<Hash> path, Checkpoint count, long start) throws ProofException {
        NavigableMap<Long, ProvedTail.Entry> entries = new TreeMap<>();
        if (path == null) {
            return entries;
        }
        if (known == null || !continues(known.count(), count, path)) {
            throw refusal("the count does not continue the tail that was checked before");
        }
        for (ProvedTail.Entry entry : known.entries()) {
            if (entry.height() >= start) {
                entries.put(entry.sequence(), entry);
            }
        }
        return entries;
    }

    private static ProvedEntry entry(Receipt receipt, Checkpoint count, StateQuestion question, long start)
            throws ProofException {
        if (!receipt.checkpoint().equals(count.note())) {
            throw refusal("entry " + receipt.sequence() + " of the tail has another checkpoint than the count");
        }
        ProvedEntry entry = ReceiptVerifier.verifyUnder(receipt, count);
        if (!entry.table().equals(question.table()) || entry.height() < start) {
            throw refusal("entry " + entry.sequence() + " is not among those that are counted");
        }
        return entry;
    }

    private static ProvedRevision revision(ProvedEntry entry) {
        return new ProvedRevision(
                entry.key(),
                entry.deletion(),
                entry.value(),
                entry.author(),
                entry.expiresAt(),
                entry.sequence(),
                entry.height());
    }

    private static ProofException refusal(String reason) {
        return new ProofException(ProofException.Step.STATE, reason);
    }
}
