package io.blockdb.server.redis;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.security.GuardedStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * The tables in which Redis' numbered databases are kept: {@code redis} for 0, {@code redis-1} for 1 and so on. The
 * first write creates them, versioned and erasable.
 *
 * <p>Threading: any thread.
 */
final class RedisTables {
    /** How many databases there are, as in Redis. */
    static final int COUNT = 16;

    private static final List<TableName> NAMES = IntStream.range(0, COUNT)
            .mapToObj(number -> TableName.of(number == 0 ? "redis" : "redis-" + number))
            .toList();

    /** The tables that take writes, and whether each has a unique index. Only a table without entries can get one. */
    private final Map<TableName, Boolean> ready = new ConcurrentHashMap<>();

    static TableName of(int database) {
        return NAMES.get(database);
    }

    /**
     * The number of the database that a word names.
     *
     * @throws CommandException if there is none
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

    /** The table of the database that a word names; {@code otherwise} if there is none. */
    static TableName named(RedisRequest request, int index, TableName otherwise) {
        try {
            return of(number(request, index));
        } catch (CommandException e) {
            return otherwise;
        }
    }

    /** Whether a table is known to take writes. That never changes, because a table keeps its policy. */
    boolean isReady(TableName table) {
        return ready.containsKey(table);
    }

    boolean hasUniqueIndex(TableName table) {
        return ready.getOrDefault(table, false);
    }

    /**
     * Creates a table unless there is one. Waits until that is committed.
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
        ready.put(table, store.hasUniqueIndex(table));
    }
}
