package io.blockdb.cli.definitions;

import io.blockdb.access.Account;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.TableRules;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads a database's definitions for an export, as far as the user's permissions allow.
 *
 * @param snapshot the snapshot from which tables and legal holds are read. Indexes and grants are always the current
 *     ones
 * @param only the table whose definitions are read; null for the whole database
 */
public record DefinitionsReader(
        Database db, StoreSnapshot snapshot, @Nullable TableName only) {

    /**
     * Reads the definitions. Legal holds and grants are omitted unless the user may read the system tables.
     *
     * @param writersAt an earlier snapshot, or null. The grants then also include the writer roles that each remaining
     *     principal had in that snapshot
     */
    public Definitions read(Permissions permissions, @Nullable StoreSnapshot writersAt) throws IOException {
        TableRules rules = snapshot.rules();
        List<Definitions.Table> tables = new ArrayList<>();
        for (StoreSnapshot.Table table : snapshot.tables(false)) {
            TableName name = table.info().name();
            if (isWanted(name)) {
                tables.add(new Definitions.Table(table.info(), table.retention(), table.proved(), rules.of(name)));
            }
        }
        List<Operation.PlaceHold> holds = !permissions.audits()
                ? List.of()
                : snapshot.holds().stream()
                        .filter(hold -> isWanted(hold.table()))
                        .map(hold -> new Operation.PlaceHold(hold.name(), hold.table(), hold.prefix(), hold.reason()))
                        .toList();
        Set<TableName> names = new TreeSet<>();
        tables.forEach(table -> names.add(table.name()));
        List<Operation.CreateIndex> indexes = db.indexes().stream()
                .filter(index -> names.contains(index.table()))
                .map(index -> new Operation.CreateIndex(index.table(), index.name(), index.fields(), index.unique()))
                .toList();
        // Every database lists the table "default". Omit it if it is unused. Otherwise the import would be rejected by
        // a target database that uses its own default table.
        if (only == null
                && permissions.admin()
                && holds.stream().noneMatch(hold -> hold.table().equals(TableName.DEFAULT))
                && indexes.stream().noneMatch(index -> index.table().equals(TableName.DEFAULT))
                && !hasDefaultKeys(snapshot)) {
            tables.removeIf(table ->
                    table.name().equals(TableName.DEFAULT) && !table.info().declared() && !table.hasProperties());
        }
        return new Definitions(
                tables,
                holds,
                indexes,
                permissions.audits() ? grants(writersAt) : List.of(),
                only != null || rules.implicitTables());
    }

    /** Returns whether the table {@code default} has any key in a snapshot. */
    static boolean hasDefaultKeys(StoreSnapshot snapshot) throws IOException {
        try (ScanCursor keys =
                snapshot.scan(new StoreScan(TableName.DEFAULT, KeyRange.all(), EntryDetail.KEY, false, false, 1))) {
            return keys.next();
        }
    }

    private boolean isWanted(@Nullable TableName table) {
        return only == null || Objects.equals(only, table);
    }

    private List<Definitions.Granted> grants(@Nullable StoreSnapshot writersAt) throws IOException {
        Map<String, SystemEntry> earlier =
                writersAt == null ? Map.of() : SystemEntry.newest(writersAt, SystemEntry.PRINCIPALS, "");
        List<Definitions.Granted> all = new ArrayList<>();
        for (Account account : db.accounts().accounts()) {
            Principal principal = account.principal();
            Set<Grant> grants = new TreeSet<>(principal.grants());
            SystemEntry earlierEntry = earlier.get(principal.id());
            if (earlierEntry != null && principal.active()) {
                earlierEntry.grants().stream()
                        .filter(grant -> grant.role() == Role.WRITER)
                        .forEach(grants::add);
            }
            for (Grant grant : grants) {
                if (isWanted(grant.table())) {
                    all.add(new Definitions.Granted(principal.name(), account.identity(), account.group(), grant));
                }
            }
        }
        return all;
    }

    /** Returns the names of the principals that currently have the role writer on any of the exported tables. */
    public List<String> writers() throws IOException {
        return db.accounts().principals().stream()
                .filter(principal -> principal.grants().stream()
                        .anyMatch(grant ->
                                grant.role() == Role.WRITER && (grant.table() == null || isWanted(grant.table()))))
                .map(Principal::name)
                .toList();
    }
}
