package io.blockdb.server.grpc;

import com.google.protobuf.ByteString;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Consistency;
import io.blockdb.service.Cut;
import io.blockdb.service.DatedCut;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.HostedStore;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.StoreException;
import io.blockdb.v1.BatchRequest;
import io.blockdb.v1.OnBehalfOf;
import io.blockdb.v1.Operation;
import io.blockdb.v1.ReadOptions;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates the fields of gRPC requests, and converts them to the types of the service layer. */
record GrpcArguments(ServerConfig config) {
    private static final long TTL_SECONDS_MAX = 100L * 366 * 24 * 3600;
    private static final long LAG_MILLIS_MAX = 86_400_000;
    private static final long DEFAULT_LAG_MILLIS = 1_000;
    private static final int REQUEST_ID_BYTES_MAX = 128;

    /** How many copies of a read value are in memory at once: one as read from storage, and one in the response. */
    private static final int VALUE_COPIES = 2;

    static TableName table(String name) {
        return name.isEmpty() ? TableName.DEFAULT : TableName.of(name);
    }

    /** Parses a table name, and rejects system tables. An empty name means the default table. */
    static TableName clientTable(String name) {
        TableName table = table(name);
        if (table.isSystem()) {
            throw new IllegalArgumentException(
                    "table '" + table + "' is reserved: names that begin with _ belong to BlockDB");
        }
        return table;
    }

    /**
     * Returns the store from which the call reads {@code table}. For a system table, which each shard has its own copy
     * of, the result is the store of shard 0.
     */
    static GuardedStore store(GrpcCall call, TableName table) {
        return table.isSystem() ? call.guard().ledger(0) : call.guard().store();
    }

    byte[] key(ByteString key) {
        if (key.isEmpty() || key.size() > config.get(LimitSettings.KEY_SIZE)) {
            throw new StoreException(
                    key.isEmpty() ? ErrorCode.INVALID : ErrorCode.TOO_LARGE,
                    "the key has " + key.size() + " bytes: a key has 1 to " + config.get(LimitSettings.KEY_SIZE));
        }
        return key.toByteArray();
    }

    static long number(String name, long number, long min, long max) {
        if (number < min || number > max) {
            throw new IllegalArgumentException(name + " must be " + min + " to " + max + ", is " + number);
        }
        return number;
    }

    /**
     * Validates a request's limit on the number of results. Returns {@link Long#MAX_VALUE} for 0, which means no limit.
     */
    static long limit(long limit) {
        return number("limit", limit, 0, Long.MAX_VALUE) == 0 ? Long.MAX_VALUE : limit;
    }

    static KeyRange range(io.blockdb.v1.KeyRange range) {
        if (range.getPrefix().isEmpty()) {
            return KeyRange.between(bound(range.getStart()), bound(range.getEnd()));
        }
        if (!range.getStart().isEmpty() || !range.getEnd().isEmpty()) {
            throw new IllegalArgumentException("prefix cannot be combined with start or end");
        }
        return KeyRange.prefix(range.getPrefix().toByteArray());
    }

    private static byte @Nullable [] bound(ByteString key) {
        return key.isEmpty() ? null : key.toByteArray();
    }

    static EntryDetail detail(io.blockdb.v1.Detail detail) {
        return switch (detail) {
            case DETAIL_KEY -> EntryDetail.KEY;
            case DETAIL_UNSPECIFIED, DETAIL_VALUE -> EntryDetail.VALUE;
            case DETAIL_AUTHOR -> EntryDetail.AUTHOR;
            case UNRECOGNIZED -> throw unknown("detail");
        };
    }

    static IllegalArgumentException unknown(String field) {
        return new IllegalArgumentException(
                "this server does not know that " + field + ": use the blockdb.proto of its release");
    }

    /**
     * Converts a request's read options to a {@link ReadPoint}. Values read at that point are charged to the call's
     * memory.
     *
     * @param oneKey whether the request reads a single key, so that one block height suffices even with several shards
     */
    static ReadPoint at(GrpcCall call, HostedStore store, ReadOptions options, boolean oneKey) throws IOException {
        Consistency consistency = switch (options.getConsistency()) {
            case CONSISTENCY_UNSPECIFIED, CONSISTENCY_LINEARIZABLE -> Consistency.LINEARIZABLE;
            case CONSISTENCY_LEADER -> Consistency.LEADER;
            case CONSISTENCY_BOUNDED -> Consistency.BOUNDED;
            case CONSISTENCY_EVENTUAL -> Consistency.EVENTUAL;
            case UNRECOGNIZED -> throw unknown("consistency");
        };
        long lag = options.hasMaxLagMs()
                ? number("max_lag_ms", options.getMaxLagMs(), 0, LAG_MILLIS_MAX)
                : DEFAULT_LAG_MILLIS;
        ReadPoint now = ReadPoint.NOW
                .consistency(consistency, lag)
                .announcing(length -> call.memory().acquire((long) VALUE_COPIES * length));
        return point(now, "at", options.getAt(), store, oneKey).sinceExpired(options.getSinceExpired());
    }

    /**
     * Parses the request field {@code field} as a point in time: a date, a time, a block height or a cross-shard
     * snapshot. Returns {@code now} if the text is empty.
     */
    static ReadPoint point(ReadPoint now, String field, String text, HostedStore store, boolean oneKey)
            throws IOException {
        if (text.isEmpty()) {
            return now;
        }
        if (text.indexOf('-', 1) > 0) {
            return now.time(text, LocalDate.now(ZoneOffset.UTC));
        }
        int ledgers = store.ledgers().size();
        DatedCut dated = DatedCut.parse(text, ledgers);
        if (dated != null) {
            return dated.in(now);
        }
        Cut cut = Cut.parse(text, oneKey && text.indexOf('.') < 0 ? 1 : ledgers);
        if (cut == null) {
            throw new IllegalArgumentException(field + " must be a date, a time, or "
                    + (ledgers == 1 ? "a height" : "the at of an earlier answer") + "; is '" + text + "'");
        }
        return now.cut(cut);
    }

    /** Returns the number of the shard with the given ledger ID. The ID may be empty if there is only one shard. */
    static int shard(HostedStore store, String ledger) throws IOException {
        List<String> ids = store.ledgers();
        if (ledger.isEmpty() && ids.size() > 1) {
            throw new IllegalArgumentException(
                    "ledger_id is missing: this cluster has " + ids.size() + " ledgers, which GetCheckpoints lists");
        }
        if (!ledger.isEmpty() && !ids.contains(ledger)) {
            throw new StoreException(
                    ErrorCode.NOT_FOUND, "there is no ledger '" + ledger + "' here: GetCheckpoints lists them");
        }
        return Math.max(0, ids.indexOf(ledger));
    }

    /** Validates the operation, and returns the value of a put, or null for a delete. */
    byte @Nullable [] value(Operation operation) {
        if (operation.hasValue()) {
            int length = operation.getValue().size();
            if (length > config.get(LimitSettings.VALUE_SIZE)) {
                throw new StoreException(
                        ErrorCode.TOO_LARGE,
                        "the value has " + length + " bytes: the maximum is " + config.get(LimitSettings.VALUE_SIZE));
            }
            return operation.getValue().toByteArray();
        }
        if (!operation.getDelete()) {
            throw new IllegalArgumentException("an operation needs a value, or delete set to true");
        }
        if (operation.hasTtlSeconds() || operation.hasExpiresAt()) {
            throw new IllegalArgumentException("a delete has neither ttl_seconds nor expires_at");
        }
        return null;
    }

    /** Returns the expiry time of a put, in microseconds since the Unix epoch, or 0 if it never expires. */
    static long expiry(Store store, Operation put) throws IOException {
        if (put.hasTtlSeconds()) {
            return store.expiryAfter(
                    Duration.ofSeconds(number("ttl_seconds", put.getTtlSeconds(), 1, TTL_SECONDS_MAX)));
        }
        return put.hasExpiresAt() ? number("expires_at", put.getExpiresAt(), 1, EntryLeaf.NUMBER_MAX) : 0;
    }

    /**
     * Converts a request's {@code on_behalf_of} field, which names the end user, to an {@link Author}.
     *
     * @param present whether the request has that field. If so, an empty user name is an error
     */
    static Author onBehalfOf(boolean present, OnBehalfOf named) {
        String reference = named.getReference();
        return present ? Author.onBehalfOf(named.getUser(), reference.isEmpty() ? null : reference) : Author.NONE;
    }

    WriteBatch batch(Store store, BatchRequest request) throws IOException {
        int count = request.getOperationsCount();
        if (count == 0 || Math.max(count, request.getConditionsCount()) > config.get(LimitSettings.BATCH_OPERATIONS)) {
            throw new StoreException(
                    count == 0 ? ErrorCode.INVALID : ErrorCode.TOO_LARGE,
                    "a batch has 1 to " + config.get(LimitSettings.BATCH_OPERATIONS)
                            + " operations, and at most as many conditions");
        }
        WriteBatch batch = new WriteBatch().onBehalfOf(onBehalfOf(request.hasOnBehalfOf(), request.getOnBehalfOf()));
        long bytes = 0;
        TableName table = TableName.DEFAULT;
        for (int i = 0; i < count; i++) {
            Operation operation = request.getOperations(i);
            try {
                if (i == 0
                        || !operation
                                .getTable()
                                .equals(request.getOperations(i - 1).getTable())) {
                    table = clientTable(operation.getTable());
                }
                add(batch, store, table, operation);
            } catch (IllegalArgumentException | StoreException e) {
                throw count == 1 ? e : new StoreException(ErrorCode.of(e), "operation " + i + ": " + e.getMessage());
            }
            bytes += operation.getKey().size() + operation.getValue().size();
        }
        if (bytes > config.get(LimitSettings.BATCH_SIZE)) {
            throw new StoreException(
                    ErrorCode.TOO_LARGE,
                    "the keys and values of the batch have " + bytes + " bytes: the maximum is "
                            + config.get(LimitSettings.BATCH_SIZE));
        }
        request.getConditionsList().forEach(condition -> add(batch, condition));
        if (!request.getRequestId().isEmpty()) {
            number("the length of request_id", request.getRequestIdBytes().size(), 1, REQUEST_ID_BYTES_MAX);
            batch.requestId(request.getRequestId());
        }
        return batch;
    }

    private void add(WriteBatch batch, Store store, TableName table, Operation operation) throws IOException {
        byte[] key = key(operation.getKey());
        byte[] value = value(operation);
        if (value == null) {
            batch.delete(table, key);
        } else {
            batch.put(table, key, value, expiry(store, operation));
        }
    }

    private void add(WriteBatch batch, io.blockdb.v1.Condition condition) {
        TableName table = clientTable(condition.getTable());
        byte[] key = key(condition.getKey());
        if (condition.hasIfSequence()) {
            batch.expect(table, key, number("if_sequence", condition.getIfSequence(), 1, EntryLeaf.NUMBER_MAX));
        } else if (condition.getIfAbsent()) {
            batch.expectAbsent(table, key);
        } else {
            throw new IllegalArgumentException("a condition needs if_sequence, or if_absent set to true");
        }
    }
}
