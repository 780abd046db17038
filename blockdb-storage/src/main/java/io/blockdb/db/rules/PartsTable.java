package io.blockdb.db.rules;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Footprint;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Planned;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _parts}, which stores the prepared writes of cross-shard transactions. A transaction's
 * <i>part</i> is one batch: an <i>intention</i> for each entry that it will write, and then a <i>head</i> entry that
 * describes the transaction and its locks. Each entry is keyed by its own sequence. {@link PartRules} creates these
 * entries.
 */
final class PartsTable extends SystemTable {
    /**
     * The first byte of a head entry's value. The value of an intention begins with the kind of the prepared write
     * instead.
     */
    private static final int HEAD = 0;

    static byte[] key(long sequence) {
        return ByteBuffer.allocate(Long.BYTES).putLong(sequence).array();
    }

    /**
     * Encodes a prepared write as an intention, the entry of {@code _parts} with the given sequence. The intention has
     * the write's salt, so either both are erasable or neither is.
     */
    static Planned intention(Planned entry, long sequence) {
        byte[] value = new ByteWriter(entry.key().length + entry.value().length + 2 * TableName.MAX_LENGTH)
                .u8(entry.kind())
                .text(entry.table().toString())
                .sized(entry.key())
                .sized(entry.value())
                .varint(entry.expiresAt())
                .toBytes();
        return new Planned(EntryLeaf.KIND_PUT, SystemTables.PARTS, key(sequence), value, entry.salt(), 0, null);
    }

    /** Decodes an intention, and returns the prepared write that it contains. */
    static Planned intended(StoredValue intention) throws CorruptionException {
        ByteReader in = reader(intention.value());
        return new Planned(
                in.u8(), TableName.of(in.text()), in.sized(), in.sized(), intention.salt(), in.varint(), null);
    }

    static Planned head(OpenPart part) {
        ByteWriter out = new ByteWriter(256)
                .u8(HEAD)
                .text(part.transaction())
                .bytes(part.home().toBytes())
                .i64(part.age())
                .text(part.author())
                .varint(part.oldestOpen())
                .bytes(part.digest().toBytes());
        part.keys().encode(out);
        return Planned.system(SystemTables.PARTS, key(part.sequence()), out.toBytes());
    }

    static OpenPart parseHead(byte[] value, long sequence) throws CorruptionException {
        ByteReader in = reader(value);
        if (in.u8() != HEAD) {
            throw in.corrupt(1, "entry " + sequence + " is not the head of a part");
        }
        return new OpenPart(
                in.text(),
                LedgerId.of(in.bytes(LedgerId.LENGTH)),
                in.i64(),
                in.text(),
                sequence,
                in.varint(),
                Hash.of(in.bytes(Hash.LENGTH)),
                Footprint.decode(in));
    }

    private static ByteReader reader(byte[] value) {
        return new ByteReader(SystemTables.PARTS.toString(), 0, value, 0, value.length);
    }

    @Override
    TableName name() {
        return SystemTables.PARTS;
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        return operation instanceof Operation.Step step ? TransactionsTable.key(step.transaction()) : null;
    }

    /**
     * Always returns null, which means that the operation matches no stored entry. A batch that reuses a request id
     * counts as a repeat only if its operations match the entries stored for that id. A step of two-phase commit must
     * never match, because each attempt of a request is a different transaction.
     */
    @Override
    byte @Nullable [] valueOf(SystemOperation op) {
        return null;
    }

    @Override
    Finding decide(SystemOperation op) {
        throw op.refuse(Reason.INVALID, "a step of two-phase commit must be the last operation of its batch");
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        if (!Arrays.equals(leaf.key(), key(sequence))) {
            return "the key of an entry of _parts is not its sequence";
        }
        if (history.isWhole && !history.hasLayout) {
            return "a ledger that is no shard has an entry of _parts";
        }
        if (leaf.joined() || value == null) {
            return null;
        }
        OpenPart part = parseHead(value, sequence);
        if (history.parts.put(part.transaction(), part) != null) {
            return "transaction " + part.transaction() + " is prepared twice";
        }
        return part.entries() == history.batch.size()
                ? null
                : "intentions of a part: expected " + part.entries() + ", found " + history.batch.size();
    }
}
