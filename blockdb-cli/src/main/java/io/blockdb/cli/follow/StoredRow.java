package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.wire.Write;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.Moment;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * What the ledger has under a key.
 *
 * @param sequence what a conditional write must expect
 * @param erased whether the row's value was erased, under this key or an earlier one
 * @param value null if there is none, or if it was not kept
 */
record StoredRow(long sequence, boolean erased, byte @Nullable [] value) {

    static final StoredRow ABSENT = new StoredRow(Write.ABSENT, false, null);

    /** The value of an erased row under its new key. Without it, the next update would bring the row back. */
    static final byte[] WITHHELD = "{\"$withheld\":\"erased under an earlier key\"}".getBytes(UTF_8);

    static StoredRow of(long sequence, byte @Nullable [] value) {
        return value == null ? ABSENT : new StoredRow(sequence, Arrays.equals(value, WITHHELD), value);
    }

    static StoredRow of(Revision revision) {
        return revision.state() == Revision.State.ERASED
                ? new StoredRow(revision.erasureSequence(), true, null)
                : of(revision.sequence(), revision.value());
    }

    static StoredRow read(Moment moment, RowKey key) throws IOException {
        Entry entry = moment.get(key.table(), key.bytes(), EntryDetail.VALUE);
        return entry == null ? ABSENT : of(entry.revision());
    }

    /** For a get, the server parses the entry's whole block to find its author. A scan does not, but asks every shard. */
    static StoredRow readQuickly(Moment moment, RowKey key, boolean sharded) throws IOException {
        if (sharded) {
            return read(moment, key);
        }
        KeyRange range = KeyRange.between(key.bytes(), Arrays.copyOf(key.bytes(), key.bytes().length + 1));
        try (ScanCursor found = moment.scan(StoreScan.of(key.table(), range, EntryDetail.VALUE))) {
            return found.next() ? of(found.entry().revision()) : ABSENT;
        }
    }

    boolean exists() {
        return sequence != Write.ABSENT;
    }

    StoredRow withoutValue() {
        return new StoredRow(sequence, erased, null);
    }
}
