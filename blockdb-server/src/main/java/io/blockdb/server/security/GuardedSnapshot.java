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
 * A moment as one caller may see it.
 *
 * @param caller with the rights that held when the moment was fixed
 */
record GuardedSnapshot(StoreSnapshot moment, Caller caller, AccessGuard guard) implements StoreSnapshot {
    private static final TableName HOLDS = TableName.of("_holds");

    private static boolean mayName(Caller caller, String author) {
        return caller.mayAudit() || caller.wrote(author);
    }

    /** An entry without the name of its author, unless the caller may see it. */
    static Entry shown(Entry entry, Caller caller) {
        Entry.Author author = entry.author();
        return author == null || mayName(caller, author.id())
                ? entry
                : new Entry(entry.revision(), entry.ledger(), entry.place(), new Entry.Author(author.id(), null));
    }

    /**
     * Entries for a caller.
     *
     * @param allowed called after each step. It fails if the caller may not see what was read
     */
    static ScanCursor shown(ScanCursor entries, Task<Caller> allowed) {
        return new ScanCursor() {
            private Caller caller = Caller.NOBODY;

            @Override
            public boolean next() throws IOException {
                boolean more = entries.next();
                caller = allowed.run();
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
    public SearchResultPage find(Query query, EntryDetail detail, Runnable goingOn) throws IOException {
        caller.requireRead(query.table());
        guard.logRead("find", query.table(), KeyRange.all());
        SearchResultPage found = moment.find(query, detail, goingOn);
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

    /** A writer sees the rules of its tables, but not their sizes. */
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

    /** An auditor sees keys, authors and times in the blocks too, but learns nothing of a value. */
    @Override
    public DiffResult diff(@Nullable ReadPoint from, DiffQuery query, Predicate<String> named) throws IOException {
        if (!caller.mayAudit()
                || query.table().isSystem()
                || !query.where().isBlank()
                || !query.sum().isEmpty()
                || !query.changedField().isEmpty()) {
            caller.requireRead(query.table());
        }
        guard.logRead("diff", query.table(), query.range());
        boolean withoutValues = query.output() == DiffQuery.Content.VALUES && !caller.mayRead(query.table());
        return moment.diff(from, withoutValues ? query.keysOnly() : query, named.and(id -> mayName(caller, id)));
    }

    /**
     * A reader gets the entries of its tables. An auditor gets all others too, without their values. The reason of an
     * erasure is a value of {@code _erasures}, so it needs the right to read that table. Changes of rights and rules
     * are such values too.
     */
    @Override
    public ActivityResult activity(ActivityRequest request, Predicate<String> named) throws IOException {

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
                named.and(id -> mayName(caller, id)));
        ActivityPage page = caller.mayRead(ReceiptRights.ERASURES) ? result.page() : withoutReasons(result.page());
        return new ActivityResult(
                page, result.names(), result.cursor(), result.notes().with(warnings), result.hidden());
    }

    /** @param warnings takes a sentence if the scope is narrowed */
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
