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
 * What the database of an import has, or has ever had. The number of requests does not depend on the number of tables.
 *
 * <p>Threading: one thread at a time.
 */
public final class TargetState {
    private static final List<TableName> SYSTEM_TABLES = List.of(
            SystemEntry.HOLDS, SystemEntry.RULES, SystemEntry.RETENTION, SystemEntry.STATE, SystemEntry.INDEXES);

    private final Map<TableName, StoreSnapshot.Table> tables = new TreeMap<>();
    private final Map<TableName, Map<String, SystemEntry>> entries = new HashMap<>();
    private final @Nullable StoreSnapshot moment;
    private final List<Account> accounts;
    private final Permissions rights;
    private final boolean sharded;
    private final long time;

    /**
     * The state of a directory that has no database yet.
     *
     * @param time in microseconds since the Unix epoch
     */
    public TargetState(long time) {
        this.moment = null;
        this.accounts = List.of();
        this.rights = Permissions.ALL;
        this.sharded = false;
        this.time = time;
    }

    /** Reads the state of a database. The user must be an admin. */
    public TargetState(Database db) throws IOException {
        this.rights = Permissions.of(db).requireAdmin();
        this.accounts = db.accounts().accounts();
        this.sharded = db.spansShards();
        this.time = db.expiryAfter(Duration.ZERO);
        StoreSnapshot now = db.now();
        this.moment = now;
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

    /** The tables that were created or written to. */
    Map<TableName, StoreSnapshot.Table> tables() {
        return tables;
    }

    /** The newest entry of each key of a system table that holds definitions. */
    Map<String, SystemEntry> entries(TableName table) {
        return entries.getOrDefault(table, Map.of());
    }

    /** All entries of a key of any system table, the newest first. It takes a request. */
    List<SystemEntry> history(TableName table, String key) throws IOException {
        return moment == null ? List.of() : SystemEntry.history(moment, table, key);
    }

    List<Account> accounts() {
        return accounts;
    }

    Permissions rights() {
        return rights;
    }

    boolean sharded() {
        return sharded;
    }

    /** Its clock, in microseconds since the Unix epoch. */
    long time() {
        return time;
    }
}
