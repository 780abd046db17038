package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.access.Principal;
import io.blockdb.base.CorruptionException;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Step;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.db.copies.BackupDifference;
import io.blockdb.db.copies.BackupDifference.Protection;
import io.blockdb.db.copies.BackupDifference.Writes;
import io.blockdb.db.copies.ComparedLedger;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.ClientWrites;
import io.blockdb.db.rules.CredentialsTable;
import io.blockdb.db.rules.KeysTable;
import io.blockdb.db.rules.PrincipalsTable;
import io.blockdb.io.SequenceSet;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the blocks at which a database's ledgers and their continuous backup diverge, and summarises what each side has
 * after them. Writes nothing. The cost depends on the size of the difference, not on the number of common blocks.
 *
 * <p>Not thread-safe. An instance performs one comparison.
 */
public final class BucketComparison {
    /**
     * The limit on the bytes of differing blocks that are read on each side. It exists because a starting server waits
     * for the result. Reading exceeds the limit only while further blocks could change the server's decision, for
     * example with an erasure, legal hold or revocation that the database lacks.
     */
    private static final long COUNTED_BYTES = 256L << 20;

    private final BucketObjects objects;
    private final List<Position> positions;
    private final Map<String, Principal> principals;
    private final Set<Protection> protections = EnumSet.noneOf(Protection.class);
    private long backupWrites;
    private long backupBytes;

    /** The progress of the comparison in one shard. */
    private static final class Position {
        final ComparedLedger ledger;

        /** The height of the backup's next block to compare. */
        long read;

        /** The number of blocks that the backup and the ledger are known to share. */
        long common;

        /** The ledger's frames from the height {@link #common} on, as far as they have been fetched. */
        Iterator<byte[]> frames = Collections.emptyIterator();

        /**
         * The sequences of the entries from before the divergence whose values the ledger has erased after the
         * divergence. Null until the comparison meets the backup's first erasure entry.
         */
        private @Nullable SequenceSet erased;

        Position(ComparedLedger ledger) {
            this.ledger = ledger;
        }

        /** Advances over the backup's next block, and returns whether the ledger has the same block. */
        boolean advance(LedgerBlock block) throws IOException {
            if (read == common && common < ledger.blocks()) {
                if (!frames.hasNext()) {
                    frames = ledger.frames().read(common, ledger.blocks()).iterator();
                }
                common += ledger.parse(frames.next()).hash().equals(block.hash()) ? 1 : 0;
            }
            return ++read == common;
        }

        /**
         * Returns whether the ledger has also erased this value since the divergence, as both sides do under a
         * retention policy.
         */
        boolean hasErased(long sequence) throws IOException {
            if (erased == null) {
                erased = readErasures();
            }
            return erased.contains(sequence);
        }

        private SequenceSet readErasures() throws IOException {
            SequenceSet found = new SequenceSet();
            long commonEntries = Long.MAX_VALUE;
            for (long height = common; height < ledger.blocks(); ) {
                for (byte[] frame : ledger.frames().read(height, ledger.blocks())) {
                    LedgerBlock block = ledger.parse(frame);
                    commonEntries = Math.min(commonEntries, block.header().firstSequence());
                    for (int i = 0; i < block.entryCount(); i++) {
                        EntryLeaf leaf = block.leaf(i);
                        // A sequence after the divergence denotes a different entry on each side.
                        if (leaf.isOf(SystemTables.ERASURES) && erasedBy(leaf) < commonEntries) {
                            found.add(erasedBy(leaf));
                        }
                    }
                    height++;
                }
            }
            return found;
        }
    }

    /**
     * Prepares a comparison.
     *
     * @param principals the database's principals, which determine whether a change in the backup is a revocation
     */
    public BucketComparison(BucketObjects objects, List<ComparedLedger> ledgers, List<Principal> principals) {
        this.objects = objects;
        this.positions = ledgers.stream().map(Position::new).toList();
        this.principals = principals.stream().collect(Collectors.toMap(Principal::id, each -> each));
    }

    /**
     * Runs the comparison. An I/O failure is reported in the result instead of being thrown, because the caller already
     * knows that the two sides differ.
     */
    public BackupDifference run() {
        try {
            boolean whole = readBackup();
            return new BackupDifference(countOwnWrites(), new Writes(backupWrites, whole), protections, "");
        } catch (IOException | UncheckedIOException e) {
            return new BackupDifference(
                    new Writes(0, false), new Writes(backupWrites, false), protections, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Reads the backup's blocks after the newest restore point that both sides share. Returns whether it has read up to
     * the backup's newest restore point.
     */
    private boolean readBackup() throws IOException {
        new BucketMark(objects).requireKey();
        PackCatalog catalog = new PackCatalog(objects);
        Point newest = catalog.newestPoint(any -> true);
        if (newest == null) {
            throw new IOException(objects.url() + " has no restore point any more");
        }
        Point shared = catalog.newestPoint(this::isShared);
        for (Position each : positions) {
            each.common =
                    shared == null ? 0 : shared.ends().get(each.ledger.shard()).blocks();
            each.read = each.common;
        }
        BucketScanner.Sink sink = new BucketScanner.Sink() {
            @Override
            public void take(Step step, List<Values> values) throws IOException {
                compare(step);
            }

            @Override
            public void take(Point point) {}
        };
        try (BucketScanner scanner = new BucketScanner(objects, catalog, shared == null ? 0 : shared.steps(), sink)) {
            while (scanner.position() < newest.steps()) {
                if (backupBytes > COUNTED_BYTES && isDecided(newest)) {
                    return false;
                }
                scanner.readNext(newest.steps());
            }
        }
        return true;
    }

    private boolean isShared(List<End> ends) {
        try {
            for (Position each : positions) {
                End end = ends.get(each.ledger.shard());
                if (!each.ledger.has(end.blocks(), end.lastHash())) {
                    return false;
                }
            }
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /**
     * Returns whether the rest of the backup can be left unread, because it could change only the result's count of
     * writes.
     */
    private boolean isDecided(Point newest) {
        boolean onlyBehind = true;
        for (Position each : positions) {
            long inBackup = newest.ends().get(each.ledger.shard()).blocks();
            if (each.read == each.common && each.common < Math.min(inBackup, each.ledger.blocks())) {
                return false;
            }
            onlyBehind &= each.common == each.ledger.blocks();
        }
        return onlyBehind || !protections.isEmpty();
    }

    private void compare(Step step) throws IOException {
        for (Position each : positions) {
            for (LedgerBlock block : step.shards().get(each.ledger.shard())) {
                long height = block.header().height();
                if (height > each.read) {
                    throw new CorruptionException(
                            objects.url(), 0, 0, "expected block " + each.read + ", found block " + height);
                }
                // Skip blocks that are already compared: a pack file may begin before the shared restore point, and the
                // scanner may repeat a block.
                if (height == each.read && !each.advance(block)) {
                    backupWrites += ClientWrites.countIn(block);
                    backupBytes += block.frameLength();
                    addProtections(block, each);
                }
            }
        }
    }

    private static long erasedBy(EntryLeaf erasure) {
        byte[] key = erasure.key();
        return SystemTables.erasedSequence(key, 0, key.length);
    }

    private void addProtections(LedgerBlock block, Position own) throws IOException {
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            if (leaf.isOf(SystemTables.ERASURES) && !own.hasErased(erasedBy(leaf))) {
                protections.add(Protection.ERASURE);
            } else if (leaf.isOf(SystemTables.HOLDS)) {
                protections.add(Protection.HOLD);
            } else if (revokes(leaf, block, i)) {
                protections.add(Protection.REVOCATION);
            }
        }
    }

    /**
     * Returns whether an entry of the backup revokes something: it retires a signing key, reports a key compromise,
     * changes a known principal's password, revokes a token, or disables or restricts a known principal. New
     * principals, tokens and keys, and wider permissions, are not revocations.
     */
    private boolean revokes(EntryLeaf leaf, LedgerBlock block, int index) throws IOException {
        if (leaf.isOf(SystemTables.KEYS)) {
            return !KeysTable.parse(block.value(index).value()).active();
        }
        if (leaf.isOf(SystemTables.BREAKS)) {
            return Break.parse(block.value(index).value(), leaf.author()).kind() == Break.Kind.STOLEN_KEY;
        }
        if (leaf.isOf(SystemTables.CREDENTIALS)) {
            return CredentialsTable.isPassword(leaf.key()) && principals.containsKey(PrincipalsTable.idIn(leaf.key()));
        }
        if (!leaf.isOf(SystemTables.PRINCIPALS)) {
            return false;
        }
        byte[] value = block.value(index).value();
        if (!PrincipalsTable.isPrincipal(leaf.key())) {
            return !PrincipalsTable.token(leaf.key(), value).active();
        }
        Principal ours = principals.get(new String(leaf.key(), UTF_8));
        Principal theirs = PrincipalsTable.principal(leaf.key(), value);
        return ours != null && (!theirs.active() || !theirs.grants().containsAll(ours.grants()));
    }

    private Writes countOwnWrites() throws IOException {
        long writes = 0;
        long bytes = 0;
        for (Position each : positions) {
            ComparedLedger ledger = each.ledger;
            for (long height = each.common; height < ledger.blocks(); ) {
                if (writes > 0 && bytes > COUNTED_BYTES) {
                    return new Writes(writes, false);
                }
                for (byte[] frame : ledger.frames().read(height, ledger.blocks())) {
                    writes += ClientWrites.countIn(ledger.parse(frame));
                    bytes += frame.length;
                    height++;
                }
            }
        }
        return new Writes(writes, true);
    }
}
