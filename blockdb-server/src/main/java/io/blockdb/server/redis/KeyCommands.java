package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.service.Entry;
import io.blockdb.service.HostedStore;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.IntConsumer;

/**
 * The generic Redis commands on keys, such as {@code DEL}, {@code RENAME} and {@code SCAN}, and
 * {@code BLOCKDB.HISTORY}.
 */
final class KeyCommands {
    private static final int DEFAULT_SCAN_COUNT = 10;

    /**
     * The number of low bits in a {@code SCAN} cursor that hold the sequence number of the last visited key's entry.
     * The bits above hold that key's shard number. Cursors stay below 2^53, so JavaScript clients can store them as
     * numbers.
     */
    private static final int SEQUENCE_BITS = 47;

    private static final String INVALID_CURSOR = "ERR invalid cursor";

    /** The bytes of values after which a {@code BLOCKDB.HISTORY} reply ends. */
    private static final int HISTORY_BYTES_MAX = 1 << 20;

    private final int pageEntriesMax;

    /**
     * Creates the key commands.
     *
     * @param pageEntriesMax the most keys that one {@code SCAN} visits, and the most revisions in one history reply
     */
    KeyCommands(int pageEntriesMax) {
        this.pageEntriesMax = pageEntriesMax;
    }

    List<RedisCommand> all() {
        RedisCommand.Data delete = (keys, request, reply) -> reply.integer(delete(keys, request));
        RedisCommand.Data type =
                (keys, request, reply) -> reply.status(keys.find(request.at(1)) == null ? "none" : "string");
        return List.of(
                RedisCommand.write("del", -2, delete, "Deletes keys. Their history stays.")
                        .keysTo(-1, 1),
                RedisCommand.write("unlink", -2, delete, "Deletes keys. Their history stays.")
                        .keysTo(-1, 1),
                RedisCommand.write("rename", 3, rename(true), "Moves a value to another key.")
                        .keysTo(2, 1),
                RedisCommand.write("renamenx", 3, rename(false), "Moves a value to an absent key.")
                        .keysTo(2, 1),
                RedisCommand.write("copy", -3, KeyCommands::copy, "Copies a value to another key.")
                        .keysTo(2, 1),
                RedisCommand.read("exists", -2, KeyCommands::exists, "Counts the keys that exist.")
                        .keysTo(-1, 1),
                RedisCommand.read("type", 2, type, "Returns the type of a key."),
                RedisCommand.scan("keys", 2, KeyCommands::keys, "Lists the keys that match a pattern."),
                RedisCommand.scan("scan", -2, this::scan, "Lists some keys, and where to continue."),
                RedisCommand.scan("dbsize", 1, KeyCommands::count, "Counts all keys."),
                RedisCommand.slow(
                                "blockdb.history", -2, this::history, "Lists the entries of a key, with their authors.")
                        .keysTo(1, 1));
    }

    /** Deletes the keys that the request names, and returns how many of them existed. */
    static int delete(Keyspace keys, RedisRequest request) throws IOException {
        int deleted = 0;
        for (byte[] key : request.from(1)) {
            deleted += keys.delete(key) ? 1 : 0;
        }
        return deleted;
    }

    private static void exists(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        int existing = 0;
        for (byte[] key : request.from(1)) {
            existing += keys.find(key) != null ? 1 : 0;
        }
        reply.integer(existing);
    }

    private static RedisCommand.Data rename(boolean replaces) {
        return (keys, request, reply) -> {
            Revision source = keys.find(request.at(1));
            if (source == null) {
                throw new CommandException("ERR no such key");
            }
            boolean moves = !Arrays.equals(request.at(1), request.at(2)) && copy(source, keys, request.at(2), replaces);
            if (moves) {
                keys.delete(request.at(1));
            }
            if (replaces) {
                reply.ok();
            } else {
                reply.integer(moves ? 1 : 0);
            }
        };
    }

    private static boolean copy(Revision source, Keyspace keys, byte[] key, boolean replaces) throws IOException {
        boolean copies = replaces || keys.find(key) == null;
        if (copies) {
            keys.put(key, Objects.requireNonNull(Keyspace.value(source)), Keyspace.expiryMillis(source));
        }
        return copies;
    }

    /**
     * Returns the table that a {@code COPY} request writes to: the table of its {@code DB} option, or {@code selected}
     * if that option is missing or invalid.
     */
    static TableName target(RedisRequest copy, TableName selected) {
        TableName target = selected;
        for (int i = 3; i + 1 < copy.size(); i++) {
            target = copy.is(i, "DB") ? RedisTables.named(copy, i + 1, target) : target;
        }
        return target;
    }

    private static void copy(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        boolean replaces = false;
        TableName target = keys.table();
        for (int i = 3; i < request.size(); i++) {
            if (request.is(i, "DB") && i + 1 < request.size()) {
                target = RedisTables.of(RedisTables.number(request, ++i));
            } else if (request.is(i, "REPLACE")) {
                replaces = true;
            } else {
                throw CommandException.syntax();
            }
        }
        if (target.equals(keys.table()) && Arrays.equals(request.at(1), request.at(2))) {
            throw new CommandException("ERR source and destination objects are the same");
        }
        Revision source = keys.find(request.at(1));
        keys.use(target);
        reply.integer(source != null && copy(source, keys, request.at(2), replaces) ? 1 : 0);
    }

    private static void keys(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        Glob pattern = new Glob(request.at(1));
        IntConsumer checkDeadline = steps -> keys.terms().deadline().run();
        int begin = reply.size();
        int count = 0;
        try (ScanCursor each = keys.keys(KeyRange.prefix(pattern.prefix()), StoreScan.MANY)) {
            while (each.next()) {
                byte[] key = each.key();
                if (pattern.matches(key, checkDeadline)) {
                    reply.bulk(key);
                    count++;
                }
            }
        }
        int found = count;
        reply.insert(begin, () -> reply.array(found));
    }

    private static void count(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        long count = 0;
        try (ScanCursor each = keys.keys(KeyRange.all(), StoreScan.MANY)) {
            while (each.next()) {
                if (++count % StoreScan.MANY == 0) {
                    keys.terms().deadline().run();
                }
            }
        }
        reply.integer(count);
    }

    private void scan(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        long cursor = RedisRequest.number(request.at(1), INVALID_CURSOR);
        byte[] match = {'*'};
        long pageSize = DEFAULT_SCAN_COUNT;
        boolean strings = true;
        for (int i = 2; i < request.size(); i += 2) {
            if (i + 1 == request.size()) {
                throw CommandException.syntax();
            }
            if (request.is(i, "MATCH")) {
                match = request.at(i + 1);
            } else if (request.is(i, "COUNT")) {
                pageSize = Math.min(request.number(i + 1), pageEntriesMax);
            } else if (request.is(i, "TYPE")) {
                strings = request.is(i + 1, "string");
            } else {
                throw CommandException.syntax();
            }
        }
        if (pageSize < 1) {
            throw CommandException.syntax();
        }
        Glob pattern = new Glob(match);
        KeyRange range = KeyRange.prefix(pattern.prefix());
        HostedStore store = keys.terms().store();
        if (cursor != 0) {
            range = KeyRange.between(keyAfter(cursor, keys.table(), store), range.to());
        }
        int begin = reply.size();
        int count = 0;
        long next = 0;
        try (ScanCursor each = keys.keys(range, (int) pageSize)) {
            for (int visited = 1; next == 0 && each.next(); visited++) {
                byte[] key = each.key();
                if (pattern.matches(key, steps -> keys.terms().deadline().run()) && strings) {
                    reply.bulk(key);
                    count++;
                }
                if (visited >= pageSize && each.sequence() >= 0) {
                    next = (long) store.shardOf(keys.table(), key) << SEQUENCE_BITS | each.sequence();
                }
            }
        }
        String position = Long.toString(next);
        int found = count;
        reply.insert(begin, () -> reply.array(2).bulk(position).array(found));
    }

    /**
     * Decodes a {@code SCAN} cursor, and returns the smallest key after the last visited one. The ledger keeps every
     * entry's key, so cursors never expire.
     */
    private static byte[] keyAfter(long cursor, TableName table, HostedStore store) throws IOException {
        long sequence = cursor & ((1L << SEQUENCE_BITS) - 1);
        byte[] last = cursor < 0 ? null : store.keyAt(table, (int) (cursor >> SEQUENCE_BITS), sequence);
        if (last == null) {
            throw new CommandException(INVALID_CURSOR);
        }
        return Arrays.copyOf(last, last.length + 1);
    }

    private void history(RedisSession session, RedisRequest request, RedisReply reply) throws IOException {
        long from = 0;
        long count = pageEntriesMax;
        for (int i = 2; i < request.size(); i += 2) {
            if (i + 1 < request.size() && request.is(i, "FROM") && request.number(i + 1) >= 0) {
                from = request.number(i + 1);
            } else if (i + 1 < request.size() && request.is(i, "COUNT") && request.number(i + 1) > 0) {
                count = Math.min(request.number(i + 1), pageEntriesMax);
            } else {
                throw CommandException.syntax();
            }
        }
        byte[] key = request.at(1);
        TableName table = session.table();
        try (MemoryBudget.Account memory = session.services().memory().forRequest()) {
            ReadPoint now = ReadPoint.NOW.announcing(
                    length -> memory.take((long) RedisCommandRunner.VALUE_COPIES * length, "this history"));
            StoreSnapshot snapshot = Task.await(session.client().store().read(now.only(table, key)));
            write(snapshot.history(table, key, from, (int) count, HISTORY_BYTES_MAX), reply);
        }
    }

    private static void write(StoreSnapshot.History page, RedisReply reply) {
        reply.array(page.revisions().size());
        for (Entry entry : page.revisions()) {
            Revision revision = entry.revision();
            Entry.Author author = Objects.requireNonNull(entry.author());
            String name = author.name();
            reply.map(7).bulk("sequence").integer(revision.sequence());
            reply.bulk("time").integer(entry.requirePlace().timestamp() / 1_000);
            reply.bulk("state").bulk(revision.state().name().toLowerCase(Locale.ROOT));
            reply.bulk("value").value(revision.value());
            reply.bulk("expires").integer(Keyspace.expiryMillis(revision));
            reply.bulk("author")
                    .value(author.id().isEmpty() ? null : author.id().getBytes(UTF_8));
            reply.bulk("author_name").value(name == null ? null : name.getBytes(UTF_8));
        }
    }
}
