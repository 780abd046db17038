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
 * Reads the definitions of a database, as far as the user may see them.
 *
 * @param snapshot the moment of the tables and holds. Indexes and grants are the present ones
 * @param only the table whose definitions are read; null for the whole database
 */
public record DefinitionsReader(
        Database db, StoreSnapshot snapshot, @Nullable TableName only) {

    /**
     * Reads them.
     *
     * @param writersAt principals that still exist also get the role writer as they had it then; null for no such
     *     moment
     */
    public Definitions read(Permissions rights, @Nullable StoreSnapshot writersAt) throws IOException {
        TableRules rules = snapshot.rules();
        List<Definitions.Table> tables = new ArrayList<>();
        for (StoreSnapshot.Table table : snapshot.tables(false)) {
            TableName name = table.info().name();
            if (isWanted(name)) {
                tables.add(new Definitions.Table(table.info(), table.retention(), table.proved(), rules.of(name)));
            }
        }
        List<Operation.PlaceHold> holds = !rights.audits()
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
        // Every database lists the table default. An unused one must not keep an import out of a database that uses its
        // own.
        if (only == null
                && rights.admin()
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
                rights.audits() ? grants(writersAt) : List.of(),
                only != null || rules.implicitTables());
    }

    /** Whether somebody has written to the table {@code default}. */
    static boolean hasDefaultKeys(StoreSnapshot moment) throws IOException {
        try (ScanCursor keys =
                moment.scan(new StoreScan(TableName.DEFAULT, KeyRange.all(), EntryDetail.KEY, false, false, 1))) {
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
            SystemEntry then = earlier.get(principal.id());
            if (then != null && principal.active()) {
                then.grants().stream()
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

    /** The names of the principals that have the role writer for one of the tables now. */
    public List<String> writers() throws IOException {
        return db.accounts().principals().stream()
                .filter(principal -> principal.grants().stream()
                        .anyMatch(grant ->
                                grant.role() == Role.WRITER && (grant.table() == null || isWanted(grant.table()))))
                .map(Principal::name)
                .toList();
    }
}
