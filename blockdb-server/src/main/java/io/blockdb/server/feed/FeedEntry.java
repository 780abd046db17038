package io.blockdb.server.feed;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.LedgerFeed;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * What an event says about an entry. Members send it to each other. The arrays must not be changed.
 *
 * @param block the {@link EventId#shortHash} of its block
 * @param value null for a deletion, and if the value is erased, withheld or not wanted
 * @param erasure as {@link LedgerFeed#erasedBy} if the value is erased, otherwise null
 */
record FeedEntry(
        long sequence,
        long height,
        long block,
        long timestamp,
        TableName table,
        byte[] key,
        boolean put,
        byte @Nullable [] value,
        @Nullable Long erasure,
        long expiresAt,
        String author) {
    private static final JsonFactory JSON = new JsonFactory();
    private static final int OVERHEAD = 256;

    /** Reads the entry with this index and leaf from a block. */
    static FeedEntry read(LedgerFeed feed, LedgerBlock block, int index, EntryLeaf leaf, boolean withValue)
            throws IOException {
        long sequence = block.header().firstSequence() + index;
        TableName table = leaf.table();
        boolean put = leaf.kind() == EntryLeaf.KIND_PUT;
        StoredValue stored = withValue && put && !table.isWithheld() ? block.value(index) : null;
        return new FeedEntry(
                sequence,
                block.header().height(),
                EventId.shortHash(block.hash()),
                block.header().timestamp(),
                table,
                leaf.key(),
                put,
                stored == null || stored.isErased() ? null : stored.value(),
                stored != null && stored.isErased() ? feed.erasedBy(sequence) : null,
                leaf.expiresAt(),
                leaf.author());
    }

    /** About how much memory it takes. */
    int bytes() {
        return OVERHEAD + key.length + author.length() + (value == null ? 0 : value.length);
    }

    /** The position of a watcher that has received it. */
    Position after() {
        return new Position(sequence + 1, block);
    }

    /**
     * Writes the data and the end of its event.
     *
     * @param ledger null if the event does not name its ledger
     */
    void writeData(ByteArrayOutputStream out, @Nullable LedgerId ledger, boolean withValue, boolean base64) {
        boolean tellsValue = withValue && !table.isWithheld();
        boolean text = !base64 && isUtf8(key) && (!tellsValue || value == null || isUtf8(value));
        try (JsonGenerator json = JSON.createGenerator(out)) {
            json.writeStartObject();
            json.writeNumberField("sequence_number", sequence);
            json.writeNumberField("height", height);
            json.writeStringField("table", table.toString());
            writeBytes(json, "key", key, text);
            json.writeStringField("encoding", text ? "text" : "base64");
            json.writeStringField("kind", put ? "put" : "delete");
            if (tellsValue) {
                writeValue(json, text);
            }
            if (expiresAt > 0) {
                json.writeNumberField("expires_at", expiresAt);
            }
            json.writeNumberField("timestamp", timestamp);
            if (!author.isEmpty()) {
                json.writeStringField("author", author);
            }
            if (ledger != null) {
                json.writeStringField("ledger_id", ledger.toString());
            }
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        EventText.end(out);
    }

    private void writeValue(JsonGenerator json, boolean text) throws IOException {
        if (value == null) {
            json.writeNullField("value");
        } else {
            writeBytes(json, "value", value, text);
        }
        if (erasure != null) {
            json.writeNumberField("erasure_sequence", erasure);
        }
    }

    private static void writeBytes(JsonGenerator json, String name, byte[] bytes, boolean text) throws IOException {
        if (text) {
            json.writeStringField(name, new String(bytes, StandardCharsets.UTF_8));
        } else {
            json.writeBinaryField(name, bytes);
        }
    }

    private static boolean isUtf8(byte[] bytes) {
        int or = 0;
        for (byte b : bytes) {
            or |= b;
        }
        if (or >= 0) {
            return true;
        }
        try {
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes));
            return true;
        } catch (CharacterCodingException e) {
            return false;
        }
    }
}
