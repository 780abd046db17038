package io.blockdb.db.signing;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.db.IndexBehindException;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.db.rules.KeysTable;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.Origin;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the signing keys in a ledger's {@code _keys} table, with the rules for which of them may sign.
 *
 * <p>A key added after block 0 may sign only once a checkpoint signed by an older key covers its entry. This
 * endorsement lets verifiers follow the change. There are two exceptions:
 * <ul>
 *   <li>If the older keys are lost, no endorsement is possible. The batch that adds the key then retires all others,
 *       which shows that verifiers had to be given the new key directly.
 *   <li>A restore to an earlier point drops the later blocks, and writes the key changes of those blocks again. The
 *       checkpoints that endorsed these keys cover the dropped blocks, and so do not fit the restored ledger. Therefore
 *       the keys that are active after a restore need no endorsement.
 * </ul>
 *
 * <p>Threading: immutable.
 */
final class LedgerKeys {
    private final List<LedgerKey> keys;
    private final Set<String> ownKeyIds;
    private final String node;

    /** The sequences of the {@code _keys} entries from which this snapshot was built, in ascending order. */
    private final List<Long> sequences;

    /** The sequence of the last {@code _keys} entry that a restore wrote, or -1 if there is none. */
    private final long lastRestoreSequence;

    private LedgerKeys(
            List<LedgerKey> keys, Set<String> ownKeyIds, String node, List<Long> sequences, long lastRestoreSequence) {
        this.lastRestoreSequence = lastRestoreSequence;
        this.sequences = sequences;
        this.keys = keys;
        this.ownKeyIds = ownKeyIds;
        this.node = node;
    }

    /**
     * Reads the keys from the index, or by scanning the whole ledger if the index cannot be read.
     *
     * @param end only entries with a sequence below this are read
     * @param node the name of this node
     * @param owner selects the keys that belong to this node
     * @param before an earlier result, or null. If the table still has the same entries, they are not parsed again
     */
    static LedgerKeys read(OpenLedger open, long end, String node, Owner owner, @Nullable LedgerKeys before)
            throws IOException {
        List<Entry> entries;
        try {
            entries = readFromIndex(open, end);
        } catch (IndexBehindException e) {
            entries = scanLedger(open, end);
        }
        entries.sort(Comparator.comparingLong(Entry::sequence));
        List<Long> sequences = entries.stream().map(Entry::sequence).toList();
        LedgerKeys same = before != null && before.sequences.equals(sequences) ? before : null;
        List<LedgerKey> keys = same != null ? same.keys : parse(open.ledger(), entries);
        long lastRestoreSequence = same != null ? same.lastRestoreSequence : lastOfRestore(open.ledger(), sequences);
        Set<String> ownKeyIds = new HashSet<>();
        for (LedgerKey key : keys) {
            if (key.active() && owner.owns(key)) {
                ownKeyIds.add(key.key().keyId());
            }
        }
        return new LedgerKeys(keys, ownKeyIds, node, sequences, lastRestoreSequence);
    }

    /**
     * Returns the last of {@code sequences} whose entry a restore wrote, or -1. The first one is skipped, because it is
     * in block 0.
     */
    private static long lastOfRestore(Ledger ledger, List<Long> sequences) throws IOException {
        for (int i = sequences.size() - 1; i > 0; i--) {
            long sequence = sequences.get(i);
            LedgerBlock block = ledger.blockOfSequence(sequence);
            EntryLeaf leaf = block.leaf((int) (sequence - block.header().firstSequence()));
            if (leaf.author().equals(SystemTables.RESTORE_AUTHOR)) {
                return sequence;
            }
        }
        return -1;
    }

    private static List<LedgerKey> parse(Ledger ledger, List<Entry> entries) throws IOException {
        Map<String, LedgerKey> keys = new LinkedHashMap<>();
        for (Entry entry : entries) {
            add(keys, ledger, entry);
        }
        return List.copyOf(keys.values());
    }

    /** Distinguishes this node's keys from those of other cluster members. */
    @FunctionalInterface
    interface Owner {
        boolean owns(LedgerKey key) throws IOException;
    }

    private record Entry(String keyId, long sequence, byte[] value) {}

    private static List<Entry> readFromIndex(OpenLedger open, long end) throws IOException {
        open.index().checkReadable();
        List<Entry> entries = new ArrayList<>();
        try (EntryCursor cursor = open.index().cursor(SystemTables.KEYS)) {
            for (boolean valid = cursor.first(); valid; valid = cursor.next()) {
                if (cursor.sequence() < end) {
                    String keyId = new String(
                            cursor.keyArray(), cursor.keyOffset(), cursor.keyLength(), StandardCharsets.US_ASCII);
                    IndexValue value = IndexValue.decode(cursor);
                    entries.add(new Entry(keyId, cursor.sequence(), value.read(open.ledger())));
                }
            }
        }
        return entries;
    }

    private static List<Entry> scanLedger(OpenLedger open, long end) throws IOException {
        List<Entry> entries = new ArrayList<>();
        try (LedgerCursor cursor = open.blocksFrom(0)) {
            while (cursor.point().entries() < end) {
                LedgerBlock block = cursor.next();
                for (int i = 0; block != null && i < block.entryCount(); i++) {
                    EntryLeaf leaf = block.leaf(i);
                    if (leaf.isOf(SystemTables.KEYS)) {
                        entries.add(new Entry(
                                new String(leaf.key(), StandardCharsets.US_ASCII),
                                block.header().firstSequence() + i,
                                block.value(i).value()));
                    }
                }
            }
        }
        return entries;
    }

    private static void add(Map<String, LedgerKey> keys, Ledger ledger, Entry entry) throws IOException {
        KeysTable.Entry stated = KeysTable.parse(entry.value());
        VerifierKey key = stated.key();
        long height = ledger.blockOfSequence(entry.sequence()).header().height();
        boolean retires = !stated.active();
        LedgerKey known = keys.get(entry.keyId());
        if (!key.keyId().equals(entry.keyId()) || retires != (known != null)) {
            throw new CorruptionException(
                    SystemTables.KEYS.toString(),
                    0,
                    0,
                    "entry " + entry.sequence() + " does not belong to key " + entry.keyId());
        }
        keys.put(
                entry.keyId(),
                known == null
                        ? new LedgerKey(key, stated.node(), entry.sequence(), height, -1)
                        : new LedgerKey(known.key(), known.node(), known.sequence(), known.height(), height));
    }

    /** Returns all keys, including retired ones and those of other members, oldest first. */
    List<LedgerKey> all() {
        return keys;
    }

    /**
     * Returns this node's active keys, oldest first: those that bear its name, and those whose private key it holds.
     * Without other members, that is every active key.
     */
    List<LedgerKey> active() {
        return keys.stream()
                .filter(key -> key.active() && ownKeyIds.contains(key.key().keyId()))
                .toList();
    }

    /**
     * Returns whether {@code key} is a successor of {@code older}: it was added later, under the same node name or this
     * node's.
     */
    boolean succeeds(LedgerKey key, LedgerKey older) {
        return key.sequence() > older.sequence()
                && (key.node().equals(older.node()) || key.node().equals(node));
    }

    /**
     * Returns whether this node is in the middle of a key rotation, so that its old and its new key are both active.
     */
    boolean isRotating() {
        List<LedgerKey> active = active();
        return active.size() > 1
                && active.stream().anyMatch(older -> active.stream().anyMatch(key -> succeeds(key, older)));
    }

    /** Returns the key with this id, or null if the ledger never had it. */
    @Nullable
    LedgerKey find(String keyId) {
        for (LedgerKey key : keys) {
            if (key.key().keyId().equals(keyId)) {
                return key;
            }
        }
        return null;
    }

    /** Returns the public keys of all keys, including retired ones, whose earlier signatures stay valid. */
    private List<VerifierKey> verifierKeys() {
        return keys.stream().map(LedgerKey::key).toList();
    }

    /**
     * Returns the ledger's origin (its name and id), which all its keys share.
     *
     * @throws CorruptionException if the ledger has no key
     */
    Origin origin() throws CorruptionException {
        if (keys.isEmpty()) {
            throw new CorruptionException(SystemTables.KEYS.toString(), 0, 0, "the ledger has no signing key");
        }
        return keys.get(0).key().origin();
    }

    /**
     * Returns why a checkpoint's signatures are unacceptable, or null if a key of this ledger has validly signed it.
     */
    @Nullable
    String problemOf(Checkpoint checkpoint) {
        return CheckpointSignatures.problem(checkpoint, verifierKeys());
    }

    /**
     * Returns whether a key may sign: it is active, and either a checkpoint covers its entry or it needs no
     * endorsement.
     *
     * @param signedSize the number of blocks in the newest signed checkpoint, or 0
     */
    boolean maySign(LedgerKey key, long signedSize) {
        return key.active()
                && (key.height() == 0
                        || signedSize > key.height()
                        || key.sequence() <= lastRestoreSequence
                        || replacesLost(key));
    }

    /**
     * Returns whether a key replaces lost ones: it was added after block 0, and every older key was retired in its
     * block or earlier.
     */
    boolean replacesLost(LedgerKey key) {
        for (LedgerKey older : keys) {
            if (older.sequence() < key.sequence() && (older.active() || older.retiredAtHeight() > key.height())) {
                return false;
            }
        }
        return key.height() > 0;
    }
}
