package io.blockdb.cli.definitions;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.KeyRange;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * An entry of a system table, with the JSON fields that docs/internals/LEDGER.md describes. Unlike the lists that a
 * {@link StoreSnapshot} offers, such entries also show released holds, deleted indexes and revoked roles.
 */
record SystemEntry(long sequence, ResponseFields fields) {
    static final TableName TABLES = TableName.of("_tables");
    static final TableName HOLDS = TableName.of("_holds");
    static final TableName RULES = TableName.of("_rules");
    static final TableName RETENTION = TableName.of("_retention");
    static final TableName STATE = TableName.of("_state");
    static final TableName INDEXES = TableName.of("_indexes");
    static final TableName PRINCIPALS = TableName.of("_principals");

    /**
     * Returns the newest entry of each key with a prefix, sorted by key. With shards, the entries come from shard 0.
     */
    static Map<String, SystemEntry> newest(StoreSnapshot snapshot, TableName table, String prefix) throws IOException {
        Map<String, SystemEntry> entries = new TreeMap<>();
        KeyRange range = prefix.isEmpty() ? KeyRange.all() : KeyRange.prefix(prefix.getBytes(UTF_8));
        try (ScanCursor found = snapshot.scan(StoreScan.of(table, range, EntryDetail.VALUE))) {
            while (found.next()) {
                entries.put(new String(found.key(), UTF_8), of(found.entry()));
            }
        }
        return entries;
    }

    /** Returns all entries of a key in a system table, newest first. */
    static List<SystemEntry> history(StoreSnapshot snapshot, TableName table, String key) throws IOException {
        List<SystemEntry> entries = new ArrayList<>();
        for (Entry entry : Database.history(snapshot, table, key.getBytes(UTF_8))) {
            entries.add(of(entry));
        }
        return entries;
    }

    private static SystemEntry of(Entry entry) throws IOException {
        byte[] value = Objects.requireNonNull(entry.revision().value(), "a definition is never erased");
        return new SystemEntry(entry.revision().sequence(), ResponseFields.parse(value));
    }

    /** Returns whether this entry describes a legal hold that is not released, or an index that is not deleted. */
    boolean isActive() throws IOException {
        return fields.text("state").equals("active");
    }

    /** Returns the grants listed in this entry, which must be from {@code _principals}. */
    List<Grant> grants() throws IOException {
        List<Grant> grants = new ArrayList<>();
        for (Map<?, ?> grant : fields.items("grants", Map.class)) {
            grants.add(new Grant(
                    Role.parse(String.valueOf(grant.get("role"))),
                    grant.get("table") instanceof String table ? TableName.of(table) : null));
        }
        return grants;
    }
}
