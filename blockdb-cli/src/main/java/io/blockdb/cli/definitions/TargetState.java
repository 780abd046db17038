package io.blockdb.cli.definitions;

import io.blockdb.access.Account;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The current and past definitions of the database into which a file is imported. They are loaded in bulk, so the
 * number of requests does not depend on the number of tables.
 *
 * <p>Threading: not thread-safe.
 */
public final class TargetState {
    private static final List<TableName> SYSTEM_TABLES = List.of(
            SystemEntry.HOLDS, SystemEntry.RULES, SystemEntry.RETENTION, SystemEntry.STATE, SystemEntry.INDEXES);

    private final Map<TableName, StoreSnapshot.Table> tables = new TreeMap<>();
    private final Map<TableName, Map<String, SystemEntry>> entries = new HashMap<>();
    private final @Nullable StoreSnapshot snapshot;
    private final List<Account> accounts;
    private final Permissions permissions;
    private final boolean sharded;
    private final long time;

    /**
     * Creates the state of a directory that has no database yet.
     *
     * @param time the current time, in microseconds since the Unix epoch
     */
    public TargetState(long time) {
        this.snapshot = null;
        this.accounts = List.of();
        this.permissions = Permissions.ALL;
        this.sharded = false;
        this.time = time;
    }

    /** Reads the state of a database. The user must be an admin. */
    public TargetState(Database db) throws IOException {
        this.permissions = Permissions.of(db).requireAdmin();
        this.accounts = db.accounts().accounts();
        this.sharded = db.spansShards();
        this.time = db.expiryAfter(Duration.ZERO);
        StoreSnapshot now = db.now();
        this.snapshot = now;
        for (StoreSnapshot.Table table : now.tables(false)) {
            TableName name = table.info().name();
            if (!name.equals(TableName.DEFAULT) || table.info().declared() || DefinitionsReader.hasDefaultKeys(now)) {
                tables.put(name, table);
            }
        }
        for (TableName table : SYSTEM_TABLES) {
            entries.put(table, SystemEntry.newest(now, table, ""));
        }
    }

    /** Returns the target's tables that have been created or written to. An unused default table is omitted. */
    Map<TableName, StoreSnapshot.Table> tables() {
        return tables;
    }

    /** Returns the newest entry of each key in one of the preloaded system tables. */
    Map<String, SystemEntry> entries(TableName table) {
        return entries.getOrDefault(table, Map.of());
    }

    /** Fetches all entries of a key in any system table, newest first. Each call reads from the database. */
    List<SystemEntry> history(TableName table, String key) throws IOException {
        return snapshot == null ? List.of() : SystemEntry.history(snapshot, table, key);
    }

    List<Account> accounts() {
        return accounts;
    }

    Permissions rights() {
        return permissions;
    }

    boolean sharded() {
        return sharded;
    }

    /** Returns the target database's time, in microseconds since the Unix epoch. */
    long time() {
        return time;
    }
}
