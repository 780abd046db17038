package io.blockdb.server.security;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Hold;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.TableRules;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.Cut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ReceiptRights;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A {@link StoreSnapshot} that checks each read against a caller's permissions, and records it in the read audit log.
 *
 * @param moment the unrestricted snapshot
 * @param caller the caller, with the permissions that it had when the snapshot was opened
 */
record GuardedSnapshot(StoreSnapshot moment, Caller caller, AccessGuard guard) implements StoreSnapshot {
    private static final TableName HOLDS = TableName.of("_holds");

    private static boolean mayName(Caller caller, String author) {
        return caller.mayAudit() || caller.wrote(author);
    }

    /** Returns an entry with its author's name removed, unless the caller is an auditor or is that author. */
    static Entry shown(Entry entry, Caller caller) {
        Entry.Author author = entry.author();
        return author == null || mayName(caller, author.id())
                ? entry
                : new Entry(entry.revision(), entry.ledger(), entry.place(), new Entry.Author(author.id(), null));
    }

    /**
     * Wraps a cursor so that it hides the authors' names that the caller may not see.
     *
     * @param permissionCheck called after each advance. It returns the current caller, or throws if the caller may not
     *     see what was read
     */
    static ScanCursor shown(ScanCursor entries, Task<Caller> permissionCheck) {
        return new ScanCursor() {
            private Caller caller = Caller.NOBODY;

            @Override
            public boolean next() throws IOException {
                boolean more = entries.next();
                caller = permissionCheck.run();
                return more;
            }

            @Override
            public byte[] key() throws IOException {
                return entries.key();
            }

            @Override
            public long sequence() throws IOException {
                return entries.sequence();
            }

            @Override
            public Entry entry() throws IOException {
                return shown(entries.entry(), caller);
            }

            @Override
            public void close() throws IOException {
                entries.close();
            }
        };
    }

    @Override
    public Cut cut() throws IOException {
        return moment.cut();
    }

    @Override
    public long entries() throws IOException {
        return moment.entries();
    }

    @Override
    public long nextSequence(TableName table, byte[] key) throws IOException {
        return moment.nextSequence(table, key);
    }

    @Override
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        caller.requireRead(table);
        guard.logRead("get", table, key);
        Entry entry = moment.get(table, key, detail);
        return entry == null ? null : shown(entry, caller);
    }

    @Override
    public ScanCursor scan(StoreScan scan) throws IOException {
        caller.requireRead(scan.table());
        guard.logRead("scan", scan.table(), scan.range());
        ScanCursor entries = moment.scan(scan);
        return scan.detail().has(EntryDetail.AUTHOR) ? shown(entries, () -> caller) : entries;
    }

    @Override
    public SearchResultPage find(Query query, EntryDetail detail, Runnable cancellationCheck) throws IOException {
        caller.requireRead(query.table());
        guard.logRead("find", query.table(), KeyRange.all());
        SearchResultPage found = moment.find(query, detail, cancellationCheck);
        List<SearchResultPage.Hit> hits = found.hits().stream()
                .map(hit -> new SearchResultPage.Hit(
                        hit.key(),
                        hit.sequence(),
                        hit.position(),
                        () -> shown(hit.entry().run(), caller)))
                .toList();
        return new SearchResultPage(
                hits, found.next(), found.count(), found.examined(), found.index(), found.gaps(), found.groups());
    }

    @Override
    public History history(TableName table, byte[] key, long from, int countMax, long bytesMax) throws IOException {
        return guardedHistory(table, key, () -> moment.history(table, key, from, countMax, bytesMax));
    }

    @Override
    public History reversedHistory(TableName table, byte[] key, long from, int countMax, long bytesMax)
            throws IOException {
        return guardedHistory(table, key, () -> moment.reversedHistory(table, key, from, countMax, bytesMax));
    }

    private History guardedHistory(TableName table, byte[] key, Task<History> read) throws IOException {
        caller.requireRead(table);
        guard.logRead("history", table, key);
        History page = read.run();
        return new History(
                page.revisions().stream().map(entry -> shown(entry, caller)).toList(), page.next());
    }

    /**
     * Returns the tables that the caller may audit, read or write. A caller who may only write a table sees its
     * settings, but not its size.
     */
    @Override
    public List<Table> tables(boolean sizes) throws IOException {
        List<Table> shown = new ArrayList<>();
        for (Table table : moment.tables(sizes)) {
            if (caller.mayAudit() || caller.mayRead(table.info().name())) {
                shown.add(table);
            } else if (caller.mayWrite(table.info().name())) {
                shown.add(new Table(table.info(), null, table.retention(), table.proved()));
            }
        }
        return shown;
    }

    @Override
    public TableRules rules() throws IOException {
        TableRules all = moment.rules();
        Map<TableName, String> shown = new HashMap<>(all.conditions());
        shown.keySet().removeIf(table -> !caller.mayAudit() && !caller.mayRead(table) && !caller.mayWrite(table));
        return new TableRules(all.implicitTables(), shown);
    }

    @Override
    public List<Hold> holds() throws IOException {
        caller.requireRead(HOLDS);
        return moment.holds();
    }

    /**
     * Returns one page of a diff. An auditor without read permission for the table gets keys, authors and times, which
     * the blocks show anyway. Such an auditor gets no values, and cannot filter or aggregate by values.
     */
    @Override
    public DiffResult diff(@Nullable ReadPoint from, DiffQuery query, Predicate<String> nameVisible)
            throws IOException {
        if (!caller.mayAudit()
                || query.table().isSystem()
                || !query.where().isBlank()
                || !query.sum().isEmpty()
                || !query.changedField().isEmpty()) {
            caller.requireRead(query.table());
        }
        guard.logRead("diff", query.table(), query.range());
        boolean withoutValues = query.output() == DiffQuery.Content.VALUES && !caller.mayRead(query.table());
        return moment.diff(from, withoutValues ? query.keysOnly() : query, nameVisible.and(id -> mayName(caller, id)));
    }

    /**
     * Returns one page of the activity log. A reader gets the entries of the tables that it may read. An auditor also
     * gets all other entries, without their values. Erasure reasons and administrative changes are stored in system
     * tables, such as {@code _erasures}, so seeing them requires permission to read those tables.
     */
    @Override
    public ActivityResult activity(ActivityRequest request, Predicate<String> nameVisible) throws IOException {

        List<String> warnings = new ArrayList<>();
        ActivityQuery query = withAllowedScope(request.query(), warnings);
        ReceiptRights rights = caller.receiptRights();
        List<TableName> readable = caller.isAdmin() || rights.readsAll() ? null : rights.reads();
        List<TableName> tables = query.tables();
        if (tables == null) {
            tables = caller.mayAudit() ? null : readable;
            if (tables != null && tables.isEmpty()) {
                throw new ForbiddenException("the activity log requires the role reader, auditor or admin");
            }
            if (readable != null && query.comparesValues()) {
                if (readable.isEmpty()) {
                    throw new ForbiddenException(
                            "filtering by a condition or a changed field reads values, which requires the role"
                                    + " reader or admin");
                }
                if (tables == null) {
                    warnings.add("Only the tables that you may read were searched, because a filter reads values.");
                }
            }
        } else if (!caller.mayAudit() || query.comparesValues()) {
            tables.forEach(caller::requireRead);
        }
        if (tables == null) {
            guard.logRead("activity", null, KeyRange.all());
        } else {
            tables.forEach(table -> guard.logRead("activity", table, KeyRange.all()));
        }
        ActivityResult result = moment.activity(
                new ActivityRequest(
                        request.from(),
                        request.to(),
                        query.within(tables, readable),
                        request.cursor(),
                        request.hideBookkeeping()),
                nameVisible.and(id -> mayName(caller, id)));
        ActivityPage page = caller.mayRead(ReceiptRights.ERASURES) ? result.page() : withoutReasons(result.page());
        return new ActivityResult(
                page, result.names(), result.cursor(), result.notes().with(warnings), result.hidden());
    }

    /**
     * Restricts a query to record changes if the caller may not see administrative changes. Throws if the query is for
     * administrative changes only.
     *
     * @param warnings receives a sentence if the scope is narrowed
     */
    private ActivityQuery withAllowedScope(ActivityQuery query, List<String> warnings) {
        if (caller.mayAudit() || query.scope() == ActivityQuery.Scope.RECORDS) {
            return query;
        }
        if (query.scope() == ActivityQuery.Scope.ADMIN) {
            throw new ForbiddenException("listing administrative changes requires the role auditor or admin");
        }
        warnings.add("Changes of rights and rules were not searched, because only auditors and admins may see them.");
        return query.scope(ActivityQuery.Scope.RECORDS);
    }

    private static ActivityPage withoutReasons(ActivityPage page) {
        List<ActivityPage.Row> rows = page.rows().stream()
                .map(row -> new ActivityPage.Row(row.ledger(), row.sequence(), row.table(), row.change(), null))
                .toList();
        return new ActivityPage(rows, page.examined(), page.remaining(), page.reached(), page.gaps());
    }
}
