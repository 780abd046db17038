package io.blockdb.server.redis;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.security.GuardedStore;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * Maps Redis's numbered databases to tables: {@code redis} for 0, {@code redis-1} for 1, and so on. The first write to
 * a database creates its table, which is versioned and erasable.
 *
 * <p>Threading: thread-safe.
 */
final class RedisTables {
    /** The number of databases, which is Redis's default. */
    static final int COUNT = 16;

    private static final List<TableName> NAMES = IntStream.range(0, COUNT)
            .mapToObj(number -> TableName.of(number == 0 ? "redis" : "redis-" + number))
            .toList();

    /** The tables that are known to exist and be versioned. */
    private final Set<TableName> ready = ConcurrentHashMap.newKeySet();

    static TableName of(int database) {
        return NAMES.get(database);
    }

    /**
     * Parses the request's word at {@code index} as a database number.
     *
     * @throws CommandException if it is not an integer, or is out of range
     */
    static int number(RedisRequest request, int index) {
        long number = request.number(index);
        if (number != (int) number) {
            throw new CommandException("ERR value is out of range, value must between -2147483648 and 2147483647");
        }
        if (number < 0 || number >= COUNT) {
            throw new CommandException("ERR DB index is out of range");
        }
        return (int) number;
    }

    /**
     * Returns the table of the database number at {@code index} in the request, or {@code otherwise} if that number is
     * invalid.
     */
    static TableName named(RedisRequest request, int index, TableName otherwise) {
        try {
            return of(number(request, index));
        } catch (CommandException e) {
            return otherwise;
        }
    }

    /**
     * Returns whether {@link #prepare} has succeeded for the table. It then stays ready, because a table's policy never
     * changes.
     */
    boolean isReady(TableName table) {
        return ready.contains(table);
    }

    /**
     * Makes a table ready for writes. If it does not exist, creates it and blocks until that is committed.
     *
     * @throws CommandException if the table exists and is write-once
     */
    void prepare(TableName table, GuardedStore store) throws IOException {
        if (isReady(table)) {
            return;
        }
        boolean created = false;
        if (!store.table(table).declared()) {
            try {
                Commit unused = store.createForWriter(new Operation.CreateTable(table, TablePolicy.VERSIONED, true));
                created = true;
            } catch (RefusedException e) {
                if (e.reason() != RefusedException.Reason.TABLE_CONFLICT) {
                    throw e;
                }
            }
        }
        if (!created && store.table(table).policy() != TablePolicy.VERSIONED) {
            throw new CommandException("ERR table '" + table + "' is write-once, and the Redis protocol needs a"
                    + " versioned one: use another database with SELECT");
        }
        ready.add(table);
    }
}
