package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.ErasedException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.WriteRequest.Defaults;
import io.blockdb.server.http.WriteRequest.Write;
import io.blockdb.server.security.Caller;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes entries in the transactions of clients. The methods check a request, and return what is left to do in
 * the transaction.
 *
 * <p>Threading: any thread that has entered the transaction.
 */
final class TransactionEntries {
    private static final int SCANNED_BY_DEFAULT = 100;

    private final ServerConfig.Limits limits;
    private final OpenTransactions transactions;

    TransactionEntries(ServerConfig.Limits limits, OpenTransactions transactions) {
        this.limits = limits;
        this.transactions = transactions;
    }

    /** Does a part of a transaction, and returns the body of the answer. */
    @FunctionalInterface
    interface Work {
        byte[] in(OpenTransaction held) throws IOException;
    }

    /**
     * A request to read a key.
     *
     * @param forUpdate whether to lock the key
     */
    record Wanted(TableName table, byte[] key, ByteText encoding, boolean forUpdate) {}

    /** Parses the body of a request to read a key, and checks the caller's rights. */
    Wanted wanted(Caller caller, byte[] body) {
        JsonBody fields = JsonBody.of(body, "key", "table", "encoding", "for_update");
        Wanted wanted = new Wanted(
                table(fields), key(fields), ByteText.named(fields.text("encoding")), fields.truth("for_update", false));
        caller.requireRead(wanted.table());
        if (wanted.forUpdate()) {
            caller.requireWrite(wanted.table());
        }
        return wanted;
    }

    byte[] get(OpenTransaction held, Wanted wanted) throws IOException {
        byte[] key = wanted.key();
        ServedTransaction.Entry entry = held.transaction().find(wanted.table(), key);
        transactions.count(held, key.length);
        if (entry == null) {
            throw ReadResource.notFound(key);
        }
        Revision revision = entry.revision();
        byte[] value = revision.value();
        if (value == null) {
            throw new ErasedException(revision.erasureSequence());
        }
        BlockInfo block = entry.block();
        ByteText shown = wanted.encoding().able(key, value);
        return Json.success(json -> {
            json.writeFieldName("key");
            shown.write(json, key);
            json.writeFieldName("value");
            shown.write(json, value);
            json.writeFieldName("data");
            shown.write(json, value);
            json.writeStringField("encoding", shown.label());
            json.writeStringField("table", wanted.table().toString());
            json.writeStringField("ledger_id", entry.ledger());
            if (block != null) {
                json.writeNumberField("sequence_number", revision.sequence());
                ReadResource.place(json, block);
            }
            if (revision.expiresAt() != 0) {
                json.writeNumberField("expires_at", revision.expiresAt());
            }
        });
    }

    Work scan(Caller caller, byte[] body) {
        JsonBody fields = JsonBody.of(body, "table", "encoding", "prefix", "from", "to", "limit", "cursor");
        TableName table = table(fields);
        caller.requireRead(table);
        ByteText encoding = ByteText.named(fields.text("encoding"));
        long most = Math.min(SCANNED_BY_DEFAULT, limits.pageEntries());
        long limit = fields.number("limit", most);
        if (limit < 1 || limit > limits.pageEntries()) {
            throw Problem.invalid("limit must be 1 to " + limits.pageEntries() + ", is " + limit);
        }
        KeyRange range = range(fields, encoding);
        String cursor = fields.text("cursor");
        return held -> {
            String ledger = Ledgers.id(held.database());
            KeyRange rest = cursor == null
                    ? range
                    : KeyRange.between(PageCursor.parse(cursor, ledger).key(), range.to());
            return page(held, table, rest, encoding, limit);
        };
    }

    /** How far a page is written. */
    private static final class Page {
        long entries;
        long bytes;
        byte @Nullable [] next;
    }

    private byte[] page(OpenTransaction held, TableName table, KeyRange range, ByteText encoding, long limit) {
        String ledger = Ledgers.id(held.database());
        return Json.success(json -> {
            json.writeStringField("table", table.toString());
            json.writeStringField("ledger_id", ledger);
            json.writeArrayFieldStart("entries");
            Page page = new Page();
            held.transaction().scan(table, range, entry -> {
                if (page.entries++ == limit || page.bytes >= limits.pageSize()) {
                    page.next = entry.key();
                    return false;
                }
                page.bytes += entry(json, held, entry, encoding);
                return true;
            });
            json.writeEndArray();
            byte[] next = page.next;
            json.writeStringField("cursor", next == null ? null : new PageCursor(ledger, 0, 0, next).text());
        });
    }

    private static KeyRange range(JsonBody fields, ByteText encoding) {
        byte[] prefix = bytes(fields, "prefix", encoding);
        byte[] from = bytes(fields, "from", encoding);
        byte[] to = bytes(fields, "to", encoding);
        if (prefix != null && (from != null || to != null)) {
            throw Problem.invalid("prefix cannot be combined with from or to");
        }
        return prefix == null ? KeyRange.between(from, to) : KeyRange.prefix(prefix);
    }

    private static byte @Nullable [] bytes(JsonBody fields, String name, ByteText encoding) {
        String text = fields.text(name);
        return text == null ? null : encoding.decode(name, text);
    }

    private long entry(JsonGenerator json, OpenTransaction held, Revision revision, ByteText encoding)
            throws IOException {

        byte[] key = revision.key();
        byte[] value = revision.value();
        transactions.count(held, key.length);
        ByteText shown = encoding.able(key, value);
        json.writeStartObject();
        json.writeFieldName("key");
        shown.write(json, key);
        json.writeFieldName("value");
        if (value == null) {
            json.writeNull();
        } else {
            shown.write(json, value);
        }
        json.writeStringField("encoding", shown.label());
        if (revision.sequence() >= 0) {
            json.writeNumberField("sequence_number", revision.sequence());
        }
        json.writeEndObject();
        return key.length + (value == null ? 0L : value.length);
    }

    Work put(Caller caller, byte[] body) {
        Write write = WriteRequest.put(body, new Defaults(null, null), limits)
                .operations()
                .get(0);
        if (write.condition() != null) {
            throw Problem.invalid("a transaction needs neither if_sequence nor if_absent: what it has read must not"
                    + " change before its commit");
        }
        caller.requireWrite(write.table());
        byte[] value = write.value() == null ? new byte[0] : write.value();
        return held -> {
            requireWritable(held);
            transactions.count(held, write.key().length + value.length);
            long expiresAt = write.ttlSeconds() == 0
                    ? write.expiresAt()
                    : held.database().expiryAfter(Duration.ofSeconds(write.ttlSeconds()));
            held.transaction().put(write.table(), write.key(), value, expiresAt);
            return written(write.table(), write.key(), write.encoding(), "Data will be stored at the commit");
        };
    }

    Work delete(Caller caller, byte[] body) {
        JsonBody fields = JsonBody.of(body, "key", "table", "encoding");
        TableName table = table(fields);
        byte[] key = key(fields);
        ByteText encoding = ByteText.named(fields.text("encoding"));
        caller.requireWrite(table);
        return held -> {
            requireWritable(held);
            transactions.count(held, key.length);
            held.transaction().delete(table, key);
            return written(table, key, encoding, "Data will be deleted at the commit");
        };
    }

    static void requireWritable(OpenTransaction held) {
        if (held.readOnly()) {
            throw Problem.invalid("the transaction was begun with read_only");
        }
    }

    private static byte[] written(TableName table, byte[] key, ByteText encoding, String message) {
        ByteText shown = encoding.able(key, null);
        return Json.success(json -> {
            json.writeStringField("message", message);
            json.writeFieldName("key");
            shown.write(json, key);
            json.writeStringField("encoding", shown.label());
            json.writeStringField("table", table.toString());
        });
    }

    private static TableName table(JsonBody fields) {
        TableName table = Asked.table(fields.text("table"));
        if (table.isSystem()) {
            throw Problem.invalid("table '" + table + "' belongs to BlockDB: read it without a transaction");
        }
        return table;
    }

    private byte[] key(JsonBody fields) {
        byte[] key = ByteText.named(fields.text("encoding")).decode("the key", fields.needed("key"));
        return Asked.checkedKey(key, "the key", limits.keySize());
    }
}
