package io.blockdb.db.stateproofs;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Revision;
import io.blockdb.db.index.TableEntry;
import io.blockdb.db.index.TableScanner;
import io.blockdb.db.signing.SigningService;
import io.blockdb.db.state.EntryCounter;
import io.blockdb.db.state.LedgerState;
import io.blockdb.memory.Cache;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.proof.evidence.ProvedTail;
import io.blockdb.proof.evidence.TailedProof;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Proves a get in one proved table without waiting for a new root. The proof consists of a page from the last root and
 * the <i>tail</i>: the receipts of the table's later entries, with a signed count that shows that none is missing.
 * Requests share the count and the receipts. No values are cached.
 *
 * <p>Threading: thread-safe. One thread at a time extends the tail.
 */
final class TailProver {
    /**
     * The maximum total length of the keys in a tail, in bytes. It is low because each receipt contains its key twice,
     * in base64.
     */
    private static final int KEY_BYTES_MAX = 64 << 10;

    /**
     * The maximum number of ledger bytes scanned for a tail, so that other members can quickly check its count before
     * they cosign it.
     */
    private static final long LEDGER_BYTES_MAX = EntryCounter.SHORT_BYTES / 2;

    /** The heap usage of a receipt without its key and value, in bytes: mostly two Merkle paths and a checkpoint. */
    private static final int RECEIPT_BYTES = 2 << 10;

    private final LedgerState state;
    private final TableProver prover;
    private final SigningService signing;
    private final ReentrantLock extending = new ReentrantLock();

    /** The most recent tail of each table, in a cache that all tables of the database share. */
    private final Cache<TailProver, Tail> lastTails;

    /**
     * The table's entries between a confirmed root and the point {@code end}.
     *
     * @param bytes the number of ledger bytes that were scanned to find them
     * @param signed the signed count of the entries; null if the tail has exceeded a size limit
     */
    record Tail(
            Checkpoint confirmation,
            LedgerPoint end,
            List<ProvedTail.Entry> entries,
            long bytes,
            @Nullable Signed signed) {
        /** Returns the approximate heap usage of the tail, in bytes, once all its receipts have been created. */
        long memoryBytes() {
            return RECEIPT_BYTES
                    + entries.stream()
                            .mapToLong(entry -> RECEIPT_BYTES + 3L * entry.key().length)
                            .sum();
        }
    }

    /**
     * The signed count of a tail's entries, with the proofs that requests share.
     *
     * @param rootPath the consistency proof from the confirmation's checkpoint to {@code count}
     * @param receipts receipts without values, by sequence. Each is created when a request first needs it
     */
    record Signed(Checkpoint count, List<Hash> rootPath, Map<Long, Receipt> receipts) {}

    TailProver(LedgerState state, TableProver prover, SigningService signing, Cache<TailProver, Tail> lastTails) {
        this.lastTails = lastTails;
        this.state = state;
        this.prover = prover;
        this.signing = signing;
    }

    /**
     * Proves the newest revision of a key. If no usable tail exists, it waits for a new root instead.
     *
     * @param needed the minimum block count that the proof must cover
     * @param known the part of the tail that the client has already verified, whose receipts can be omitted
     */
    TailedProof prove(StateQuestion question, long needed, TailedProof.Known known, Runnable beforeReading)
            throws IOException {
        // If the key that signed the confirmation has been retired, the second attempt gets a new confirmation.
        for (int attempt = 0; attempt < 2; attempt++) {
            PageProver confirmed = question.atLeast() > 0
                    ? prover.confirmed(1, false)
                    : prover.lastOrNext(needed, served -> tailOf(served) != null);
            try {
                if (confirmed.blocks() >= needed) {
                    return new TailedProof(prover.page(confirmed, question, 1, beforeReading), null);
                }
                Tail tail = extendedTo(confirmed, needed);
                if (tail != null && tail.signed != null) {
                    StateProof page = prover.page(confirmed, question.atLeast(0), 1, beforeReading);
                    return answer(page, question.key(), tail.entries, tail.signed, known);
                }
            } finally {
                confirmed.runSet().release();
            }
        }
        return new TailedProof(prover.prove(question, 1, needed, beforeReading), null);
    }

    private @Nullable Tail tailOf(PageProver confirmed) {
        Tail tail = lastTails.get(this);
        return tail != null && tail.confirmation.equals(confirmed.checkpoint()) ? tail : null;
    }

    private static boolean needsNoExtension(@Nullable Tail tail, long needed) {
        return tail != null && (tail.signed == null || tail.end.blocks() >= needed);
    }

    /**
     * Returns the confirmation's tail, extended to at least {@code needed} blocks, or marked as too long. Returns null
     * if no count can be signed for this confirmation now.
     */
    private @Nullable Tail extendedTo(PageProver confirmed, long needed) throws IOException {
        Tail tail = tailOf(confirmed);
        if (needsNoExtension(tail, needed)) {
            return tail;
        }
        prover.lockSoon(extending);
        try {
            tail = tailOf(confirmed);
            if (!needsNoExtension(tail, needed)) {
                tail = extend(confirmed, tail);
                if (tail == null) {
                    lastTails.remove(this);
                } else {
                    lastTails.put(this, tail, tail.memoryBytes());
                }
            }
            return tail;
        } finally {
            extending.unlock();
        }
    }

    private @Nullable Tail extend(PageProver confirmed, @Nullable Tail before) throws IOException {
        Checkpoint confirmation = confirmed.checkpoint();
        TableScanner scanner = state.scanner();
        LedgerPoint published = scanner.pointAt(state.published().blocks());
        Revision unused = prover.entry(); // Throws if the table's proofs were switched off after the root.
        if (published.blocks() < confirmation.treeSize()) {
            return null; // The confirmation's checkpoint covers a block that is not visible to readers yet.
        }
        LedgerPoint end = before == null ? scanner.pointAt(confirmed.blocks()) : before.end;
        List<ProvedTail.Entry> entries = new ArrayList<>(before == null ? List.of() : before.entries);
        long bytes = before == null ? 0 : before.bytes;
        long keyBytes = entries.stream().mapToLong(entry -> entry.key().length).sum();
        Tail tooLong = new Tail(confirmation, published, List.of(), 0, null);
        while (end.entries() < published.entries()) {
            TableScanner.Part part = scanner.read(prover.table(), end.entries(), published);
            end = part.end();
            bytes += part.bytes();
            if (entries.size() + part.entries().size() > TailedProof.ENTRIES_MAX) {
                return tooLong;
            }
            for (TableEntry entry : part.entries()) {
                byte[] key = entry.checkedLeaf().key();
                keyBytes += key.length;
                entries.add(new ProvedTail.Entry(
                        key, entry.sequence(), entry.header().height()));
            }
            if (keyBytes > KEY_BYTES_MAX || bytes > LEDGER_BYTES_MAX) {
                return tooLong;
            }
        }
        Checkpoint count = signing.signCount(new EntryCount(
                EntryCount.hashOf(prover.table()), confirmed.blocks(), published.blocks(), entries.size()));
        if (!keyOf(count).equals(keyOf(confirmation))) {
            // The signing key has changed, and verifiers reject a retired key in a proof of the current state.
            prover.forget(confirmed);
            return null;
        }
        List<Hash> path =
                signing.consistency(confirmation.treeSize(), published.blocks()).path();
        return new Tail(confirmation, published, entries, bytes, new Signed(count, path, new ConcurrentHashMap<>()));
    }

    private static String keyOf(Checkpoint own) {
        return own.signedNote().signatures().get(0).keyId();
    }

    private TailedProof answer(
            StateProof page, byte[] key, List<ProvedTail.Entry> entries, Signed signed, TailedProof.Known known)
            throws IOException {
        long newest = -1;
        for (ProvedTail.Entry entry : entries) {
            newest = Arrays.equals(entry.key(), key) ? entry.sequence() : newest;
        }
        long end = signed.count.treeSize();
        boolean continues = known.start() < known.end() && known.end() <= end;
        List<Receipt> receipts = new ArrayList<>();
        for (ProvedTail.Entry entry : entries) {
            if (entry.sequence() == newest) {
                receipts.add(signing.receipt(newest, signed.count));
            } else if (!continues || !known.has(entry.height())) {
                receipts.add(withoutValue(entry.sequence(), signed));
            }
        }
        List<Hash> knownPath = continues ? signing.consistency(known.end(), end).path() : null;
        return new TailedProof(
                newest < 0 ? page : page.withheld(),
                new TailedProof.Tail(signed.count.note(), signed.rootPath, knownPath, receipts));
    }

    private Receipt withoutValue(long sequence, Signed signed) throws IOException {
        Receipt receipt = signed.receipts.get(sequence);
        if (receipt == null) {
            receipt = signing.receiptWithoutValue(sequence, signed.count);
            signed.receipts.put(sequence, receipt);
        }
        return receipt;
    }
}
