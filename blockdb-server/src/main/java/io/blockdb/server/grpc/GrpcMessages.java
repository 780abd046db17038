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

/** Converts the results of the service layer to protobuf messages. */
final class GrpcMessages {
    /**
     * The maximum size of the entries in one message of a paged result, in bytes. A single larger entry is still sent.
     * gRPC clients accept messages of up to 4 MiB by default.
     */
    static final int PAGE_BYTES = 128 << 10;

    private GrpcMessages() {}

    /** Wraps an array without copying it. The array must not be modified afterwards. */
    static ByteString bytes(byte[] bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    /** Returns a builder for an entry message with only its table, key and sequence number set. */
    static io.blockdb.v1.Entry.Builder key(TableName table, byte[] key, long sequence) {
        return io.blockdb.v1.Entry.newBuilder()
                .setTable(table.toString())
                .setKey(bytes(key))
                .setSequence(sequence);
    }

    static io.blockdb.v1.Entry entry(Entry entry) {
        Revision revision = entry.revision();
        io.blockdb.v1.Entry.Builder builder = key(revision.table(), revision.key(), revision.sequence())
                .setLedgerId(entry.ledger())
                .setDeleted(revision.state() == Revision.State.DELETED)
                .setExpiresAt(revision.expiresAt());
        byte[] value = revision.value();
        if (value != null) {
            builder.setValue(bytes(value));
        }
        if (revision.state() == Revision.State.ERASED) {
            builder.setErasureSequence(revision.erasureSequence());
        }
        BlockRef block = entry.place();
        if (block != null) {
            builder.setHeight(block.height())
                    .setBlockHash(bytes(block.blockHash().toBytes()))
                    .setTimestamp(block.timestamp());
        }
        Entry.Author author = entry.author();
        if (author != null) {
            builder.setAuthor(author.id()).setAuthorName(Objects.requireNonNullElse(author.name(), ""));
        }
        return builder.build();
    }

    static io.blockdb.v1.Commit commit(WriteResult written) {
        Commit commit = written.commit();
        return commit(written.ledger(), commit.sequence(), BlockRef.of(commit))
                .setExisting(commit.existing())
                .setTransactionId(Objects.requireNonNullElse(written.transaction(), ""))
                .build();
    }

    static io.blockdb.v1.Commit.Builder commit(String ledger, long sequence, BlockRef block) {
        return io.blockdb.v1.Commit.newBuilder()
                .setLedgerId(ledger)
                .setSequence(sequence)
                .setHeight(block.height())
                .setBlockHash(bytes(block.blockHash().toBytes()))
                .setTimestamp(block.timestamp());
    }

    static StoreException notFound(byte[] key) {
        return notFound(key, ReadNotes.NONE);
    }

    static StoreException notFound(byte[] key, ReadNotes notes) {
        return new StoreException(ErrorCode.NOT_FOUND, notes.after("key '" + InputSanitizer.key(key) + "' not found"));
    }
}
