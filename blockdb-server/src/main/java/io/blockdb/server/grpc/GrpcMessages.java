package io.blockdb.server.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Revision;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.service.BlockRef;
import io.blockdb.service.Entry;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.StoreException;
import io.blockdb.service.WriteResult;
import java.util.Objects;

/** Converts what the store returns to messages. */
final class GrpcMessages {
    /** A message of a list ends before it gets longer, unless one entry is. Clients accept 4 MiB by default. */
    static final int PAGE_BYTES = 128 << 10;

    private GrpcMessages() {}

    /** Does not copy the array, which nobody may change. */
    static ByteString bytes(byte[] bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    /** An entry without its value. */
    static io.blockdb.v1.Entry.Builder key(TableName table, byte[] key, long sequence) {
        return io.blockdb.v1.Entry.newBuilder()
                .setTable(table.toString())
                .setKey(bytes(key))
                .setSequence(sequence);
    }

    static io.blockdb.v1.Entry entry(Entry entry) {
        Revision revision = entry.revision();
        io.blockdb.v1.Entry.Builder shown = key(revision.table(), revision.key(), revision.sequence())
                .setLedgerId(entry.ledger())
                .setDeleted(revision.state() == Revision.State.DELETED)
                .setExpiresAt(revision.expiresAt());
        byte[] value = revision.value();
        if (value != null) {
            shown.setValue(bytes(value));
        }
        if (revision.state() == Revision.State.ERASED) {
            shown.setErasureSequence(revision.erasureSequence());
        }
        BlockRef place = entry.place();
        if (place != null) {
            shown.setHeight(place.height())
                    .setBlockHash(bytes(place.blockHash().toBytes()))
                    .setTimestamp(place.timestamp());
        }
        Entry.Author author = entry.author();
        if (author != null) {
            shown.setAuthor(author.id()).setAuthorName(Objects.requireNonNullElse(author.name(), ""));
        }
        return shown.build();
    }

    static io.blockdb.v1.Commit commit(WriteResult written) {
        Commit commit = written.commit();
        return commit(written.ledger(), commit.sequence(), BlockRef.of(commit))
                .setExisting(commit.existing())
                .setTransactionId(Objects.requireNonNullElse(written.transaction(), ""))
                .build();
    }

    static io.blockdb.v1.Commit.Builder commit(String ledger, long sequence, BlockRef place) {
        return io.blockdb.v1.Commit.newBuilder()
                .setLedgerId(ledger)
                .setSequence(sequence)
                .setHeight(place.height())
                .setBlockHash(bytes(place.blockHash().toBytes()))
                .setTimestamp(place.timestamp());
    }

    static StoreException notFound(byte[] key) {
        return notFound(key, ReadNotes.NONE);
    }

    static StoreException notFound(byte[] key, ReadNotes notes) {
        return new StoreException(ErrorCode.NOT_FOUND, notes.after("key '" + InputSanitizer.key(key) + "' not found"));
    }
}
