package io.blockdb.client;

import io.blockdb.base.Author;
import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.client.trust.HttpProofs;
import io.blockdb.client.trust.ReceiptRead;
import io.blockdb.client.trust.TrustedDatabase;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CancellableOperation;
import io.blockdb.client.wire.DiffCalls;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.Activity;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Hits;
import io.blockdb.db.Operation;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TableRules;
import io.blockdb.db.VerifyScope;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Demands;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.StateQuestion;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * A client of a BlockDB server or cluster. Create one with {@link #builder}.
 *
 * <p><b>Retries.</b> After a lost connection, a timeout or a temporary error, the client retries a call if that is
 * safe, for as long as {@link BlockDbClientBuilder#retryFor} allows. It fails over to another server if it has several.
 * Retries never duplicate a write. If a write may have committed but no response confirms it, the call throws an
 * {@link OutcomeUnknownException}.
 *
 * <p><b>Proofs.</b> A client that has the ledger's {@linkplain BlockDbClientBuilder#verifierKeys verifier keys} can
 * check the server's responses, through {@link #verified}, {@link #proved}, {@link #getVerified},
 * {@link #receipt(Key)}, {@link #bundle(String)}, {@link #endorsed} and {@link #checkpoint}. These methods store the
 * newest checkpoint, called the <i>remembered</i> one. A checkpoint that does not extend it is rejected, whoever signed
 * it, with a {@link LedgerConflictException} that contains both. The results of ordinary reads and writes are not
 * proved.
 *
 * <p><b>Warnings.</b> A historical read omits records that have expired since, and the ledger may have recording gaps.
 * The client reports both to {@link BlockDbClientBuilder#onWarning}, which by default logs them.
 *
 * <p><b>Errors</b> are unchecked {@link BlockDbClientException}s. Futures fail with the same exceptions. An interrupt
 * aborts a blocking call, and the thread's interrupt flag stays set.
 *
 * <p>Thread-safe. Share one client across the application; it reuses its connections.
 */
public final class BlockDbClient implements AutoCloseable {
    private final ClientCallExecutor runner;
    private final Admin admin;
    private final ClientWrites writes;
    private final ReadWarnings warnings;
    private final CheckpointStore store;
    private final @Nullable TrustedDatabase trusted;
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();

    BlockDbClient(
            ClientCallExecutor runner, @Nullable Keyring keys, CheckpointStore store, Consumer<String> onWarning) {
        this.runner = runner;
        this.store = store;
        this.warnings = new ReadWarnings(runner, onWarning);
        this.trusted = keys == null
                ? null
                : new TrustedDatabase(keys, store, store::ofLedger, new HttpProofs(runner::call, false));
        this.writes = new ClientWrites(runner, keys, trusted);
        this.admin = new Admin(runner, keys == null ? null : keys.ledgers().get(0));
    }

    /**
     * Returns a builder for a client of one server, or of several members of one cluster.
     *
     * @param urls the servers' base URLs, such as {@code http://127.0.0.1:8080}. A path after the port is prefixed to
     *     every request
     * @throws IllegalArgumentException if no URL is given, or a URL is invalid
     */
    public static BlockDbClientBuilder builder(String... urls) {
        return new BlockDbClientBuilder(List.of(urls));
    }

    // ---- Writing

    /**
     * Writes a value under a key, and waits until the write is durable. In a write-once table, putting the same value
     * again returns the original commit, provided that the caller may read the table. For any other caller the put is
     * rejected as a duplicate key, so that the caller cannot test guesses of the value.
     *
     * @throws RefusedException if the server rejects the write, for example because a write-once key already has
     *     another value ({@link RefusedException#isDuplicateKey}). Nothing was written
     * @throws OutcomeUnknownException if the value may or may not have been written
     */
    public Commit put(Key key, byte[] value) {
        return runner.await(writes.of(new Batch().put(key, value), false));
    }

    /** Writes a string, encoded as UTF-8, under a key. Otherwise like {@link #put(Key, byte[])}. */
    public Commit put(Key key, String value) {
        return put(key, StrictText.utf8(value));
    }

    /**
     * Writes a value like {@link #put(Key, byte[])}, and records an end user in the entry.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public Commit put(Key key, byte[] value, Author onBehalfOf) {
        return runner.await(writes.of(new Batch().put(key, value).by(onBehalfOf), false));
    }

    /**
     * Writes a string like {@link #put(Key, String)}, and records an end user in the entry.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public Commit put(Key key, String value, Author onBehalfOf) {
        return put(key, StrictText.utf8(value), onBehalfOf);
    }

    /** Starts a {@link #put(Key, byte[])} without blocking. The future completes when the write is durable. */
    public CompletableFuture<Commit> putAsync(Key key, byte[] value) {
        return runner.start(writes.of(new Batch().put(key, value), false));
    }

    /**
     * Deletes a key of a versioned table, and waits until the delete is durable. The key then reads as absent, but
     * keeps its history.
     *
     * @throws RefusedException if the table is write-once, or the key is absent
     * @throws OutcomeUnknownException if the key may or may not have been deleted
     */
    public Commit delete(Key key) {
        return runner.await(writes.of(new Batch().delete(key), false));
    }

    /**
     * Deletes a key like {@link #delete(Key)}, and records an end user in the entry.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public Commit delete(Key key, Author onBehalfOf) {
        return runner.await(writes.of(new Batch().delete(key).by(onBehalfOf), false));
    }

    /** Starts a {@link #delete(Key)} without blocking. The future completes when the delete is durable. */
    public CompletableFuture<Commit> deleteAsync(Key key) {
        return runner.start(writes.of(new Batch().delete(key), false));
    }

    /**
     * Commits a batch atomically, and waits until it is durable.
     *
     * @throws RefusedException if the server rejects the batch. Nothing was written, and
     *     {@link RefusedException#operations} lists the operations that caused the rejection
     * @throws OutcomeUnknownException if the whole batch may or may not have been written
     * @throws IllegalArgumentException if the batch is empty, or has a condition on a key that it does not write
     */
    public Commit write(Batch batch) {
        return runner.await(writes.of(batch, true));
    }

    /** Starts a {@link #write} without blocking. The future completes when the batch is durable. */
    public CompletableFuture<Commit> writeAsync(Batch batch) {
        return runner.start(writes.of(batch, true));
    }

    /**
     * Erases the value of one entry permanently. All proofs stay valid. If the server warns that other copies of the
     * value may remain, the warnings are logged to the {@link System.Logger} {@code io.blockdb.client};
     * {@link Admin#erase} returns them instead.
     *
     * @param sequence the sequence number of the entry, as {@link #history} returns it
     * @param reason why the value is erased. It stays in the ledger permanently, and readers can test a guess at it, so
     *     give a ticket number and no sensitive details
     * @return the sequence number of the entry that records the erasure
     * @throws RefusedException if there is no such entry, its table was not erasable when it was written, or a
     *     retention rule or legal hold protects it
     */
    public long erase(Key key, long sequence, String reason) {
        return erase(key, sequence, reason, Author.NONE);
    }

    /**
     * Erases a value like {@link #erase(Key, long, String)}, and records an end user in the erasure's entry.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public long erase(Key key, long sequence, String reason, Author onBehalfOf) {
        return writes.entry(AdminCalls.erase(key.tableName(), key.bytes(), sequence, reason, onBehalfOf, null));
    }

    /**
     * Erases the values of all revisions of a key, or of all but the newest. If any of these values cannot be erased,
     * none is. Revisions written during the call are not erased. After a failure, repeat the call: it erases the
     * remaining values, including any written since.
     *
     * @param scope whether to include the newest revision
     * @param reason why the values are erased. It stays in the ledger permanently
     * @return the number of values that the last attempt erased. {@link Admin#eraseRevisions} returns a full report
     * @throws RefusedException if the key was never written, if a retention rule or legal hold protects a value, if a
     *     value was written while its table was not erasable, or if the server runs release 0.3.0 or older
     */
    public long eraseRevisions(Key key, RevisionScope scope, String reason) {
        return eraseRevisions(key, scope, reason, Author.NONE);
    }

    /**
     * Erases revisions like {@link #eraseRevisions(Key, RevisionScope, String)}, and records an end user in the
     * erasures' entries.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public long eraseRevisions(Key key, RevisionScope scope, String reason, Author onBehalfOf) {
        return writes.erased(AdminCalls.eraseRevisions(key.tableName(), key.bytes(), scope, reason, onBehalfOf, null));
    }

    // ---- Transactions

    /**
     * Begins a read-write transaction, which you must commit or close. To retry conflicts automatically, use
     * {@link #transact(Function)}.
     */
    public Transaction begin() {
        return begin(Author.NONE);
    }

    /**
     * Begins a transaction like {@link #begin()}, and records an end user in the entries that it writes.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public Transaction begin(Author onBehalfOf) {
        return new Transaction(runner, false, onBehalfOf, writes::checked);
    }

    /**
     * Begins a read-only transaction, which may read any number of keys and never conflicts. Close it when you are
     * done.
     */
    public Transaction beginReadOnly() {
        return new Transaction(runner, true, Author.NONE, writes::checked);
    }

    /**
     * Runs a function in a transaction, commits the transaction, and returns the function's result. After a conflict or
     * a lost connection, the function runs again in a new transaction, for as long as
     * {@link BlockDbClientBuilder#retryFor} allows, so it should have no other side effects. If the function throws,
     * nothing is written.
     *
     * @throws OutcomeUnknownException if the transaction may or may not have committed
     * @throws IllegalArgumentException if the function returns a future that has not yet succeeded. Nothing is written
     */
    public <T extends @Nullable Object> T transact(Function<Transaction, T> work) {
        return transact(Author.NONE, work);
    }

    /**
     * Runs a function in a transaction like {@link #transact(Function)}, and records an end user in the entries that it
     * writes.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public <T extends @Nullable Object> T transact(Author onBehalfOf, Function<Transaction, T> work) {
        return Transaction.repeat(runner, () -> begin(onBehalfOf), work);
    }

    // ---- Tables

    /** Returns the tables that the caller may use, sorted by name. */
    public List<Table> tables() {
        return runner.call(EntryCalls.tables(null, false)).tables().stream()
                .map(table -> writes.learned(table.info()))
                .toList();
    }

    /**
     * Creates a table, and returns its properties. Creating it again with the same properties has no effect.
     *
     * @throws RefusedException if the table exists with other properties, or if the policy is versioned and the table
     *     is {@code default} or already has entries
     */
    public Table createTable(Table table) {
        TablePolicy policy = TablePolicy.valueOf(table.policy().name());
        return writes.table(AdminCalls.defineTable(
                List.of(new Operation.CreateTable(TableName.of(table.name()), policy, table.erasable()))));
    }

    /**
     * Sets whether values written to a table from now on can be erased later, and returns the table's new properties.
     *
     * @throws OutcomeUnknownException if the change may or may not have been made; the client does not retry it
     */
    public Table alterTable(String name, boolean erasable) {
        return writes.table(AdminCalls.defineTable(List.of(new Operation.AlterTable(TableName.of(name), erasable))));
    }

    /**
     * Sets a table's constraint: a condition that all values written from now on must meet. A write that violates it is
     * rejected ({@link RefusedException#isRuleViolated}).
     *
     * @param condition the condition, in the syntax of {@link Find#where}, such as {@code amount >= 0}; empty to remove
     *     the constraint
     * @return the table's properties
     * @throws OutcomeUnknownException if the change may or may not have been made; the client does not retry it
     */
    public Table setRule(String name, String condition) {
        return writes.table(AdminCalls.defineTable(List.of(new Operation.SetRule(TableName.of(name), condition))));
    }

    /**
     * Sets whether the database accepts writes to tables that were not explicitly created.
     *
     * @return the sequence number of the entry that records the setting
     * @throws OutcomeUnknownException if the change may or may not have been made; the client does not retry it
     */
    public long setImplicitTables(boolean allowed) {
        return writes.entry(AdminCalls.setImplicitTables(allowed));
    }

    /**
     * Returns the constraints of the tables that the caller may use, and whether a table must be created before it
     * accepts writes.
     */
    public TableRules rules() {
        return runner.call(EntryCalls.tables(null, false)).rules();
    }

    // ---- Reading

    /**
     * Returns the newest revision of a key, or empty if the key is absent: never written, deleted or expired.
     *
     * @throws RefusedException if the server rejects the read, for example because the value was erased
     *     ({@link RefusedException#erasureSequence})
     */
    public Optional<Revision> get(Key key) {
        return runner.await(getOperation(key, null));
    }

    /** Starts a {@link #get(Key)} without blocking. */
    public CompletableFuture<Optional<Revision>> getAsync(Key key) {
        return runner.start(getOperation(key, null));
    }

    /**
     * Reads a key like {@link #get(Key)}, as of the end of the block with the given height. Also returns empty if there
     * is no such block.
     */
    public Optional<Revision> getAt(Key key, long height) {
        return runner.await(getOperation(key, height));
    }

    /**
     * Reads a key like {@link #get(Key)}, as of a cross-shard snapshot.
     *
     * @param cut the {@link Page#cut} of an earlier result
     */
    public Optional<Revision> getAt(Key key, String cut) {
        return runner.await(getOperation(key, cut));
    }

    /**
     * Reads a key like {@link #get(Key)}, as of a past timestamp. Also returns empty if the ledger has no state for
     * that time.
     */
    public Optional<Revision> getAt(Key key, Instant time) {
        return runner.await(getOperation(key, time));
    }

    /** Reads a key like {@link #get(Key)}, as of the given point in time. */
    public Optional<Revision> get(Key key, AsOf asOf) {
        return runner.await(getOperation(key, asOf.point()));
    }

    private Function<CancellableOperation, CompletableFuture<Optional<Revision>>> getOperation(
            Key key, @Nullable Object at) {
        ApiCall<Optional<Map.Entry<LedgerId, Revision>>> call = EntryCalls.get(
                        key.tableName(), key.bytes(), at, EntryDetail.AUTHOR)
                .map(entry -> Map.entry(LedgerId.parse(entry.ledger()), ResultConverter.revision(entry)))
                .orEmpty(ErrorCode.NOT_FOUND);
        return operation -> operation
                .send(warnings.of(key.tableName(), at != null, call))
                .thenCompose(found -> found.isEmpty()
                        ? CompletableFuture.completedFuture(found)
                        : writes.checkRelated(found.get().getKey()).thenApply(related -> found))
                .thenApply(found -> found.map(Map.Entry::getValue));
    }

    /**
     * Returns the keys that a scan selects and their values, all from one snapshot. Pages are fetched lazily, so
     * iterating can also throw a {@link BlockDbClientException}. Each new iterator starts the scan again.
     */
    public Iterable<Row> scan(Scan scan) {
        return () -> new PagingIterator<>(cursor -> scanPage(scan, cursor));
    }

    /**
     * Returns one page of a scan. All pages that are reached through cursors come from the first page's snapshot.
     *
     * @param cursor the {@link Page#cursor} of the previous page; null for the first page
     */
    public Page<Row> scanPage(Scan scan, @Nullable String cursor) {
        return scan.requireInRange(
                runner.call(scan.page(warnings, EntryDetail.VALUE, cursor).map(ResultConverter::rows)));
    }

    /**
     * Returns one page of a scan, for a cursor supplied by an untrusted user. An ordinary cursor also identifies a
     * snapshot, so a user could edit it to read deleted records. Here the cursor only says where to continue, and each
     * page reads the scan's own point in time, by default the present. A server of release 0.4.0 or older rejects the
     * cursor.
     *
     * @param cursor the {@link Page#cursor} of the previous page; null for the first page
     */
    public Page<Row> scanPageUntrusted(Scan scan, @Nullable String cursor) {
        return runner.call(scan.untrustedPage(warnings, cursor).map(ResultConverter::rows));
    }

    /** Starts a {@link #scanPage} without blocking. */
    public CompletableFuture<Page<Row>> scanPageAsync(Scan scan, @Nullable String cursor) {
        return runner.start(operation -> operation
                .send(scan.page(warnings, EntryDetail.VALUE, cursor).map(ResultConverter::rows))
                .thenApply(scan::requireInRange));
    }

    /**
     * Returns only the keys that a scan selects, so that the server need not read the values. Otherwise like
     * {@link #scan}.
     */
    public Iterable<Key> keys(Scan scan) {
        return () -> new PagingIterator<>(cursor ->
                runner.call(scan.page(warnings, EntryDetail.KEY, cursor).map(ResultConverter::keys)));
    }

    /**
     * Returns the number of keys that a scan selects, in one snapshot. The server counts them, which takes several
     * requests for a large table.
     */
    public long count(Scan scan) {
        Iterable<Long> parts = () -> new PagingIterator<>(cursor -> runner.call(
                scan.count(warnings, cursor).map(part -> new Page<>(List.of(part.count()), part.cursor()))));
        return StreamSupport.stream(parts.spliterator(), false).reduce(0L, Long::sum);
    }

    /**
     * Returns every revision of a key, oldest first, including deletions and expired revisions. The result is empty if
     * the key was never written. Pages are fetched lazily, as in {@link #scan}.
     */
    public Iterable<Revision> history(Key key) {
        return history(key, Revision.Order.OLDEST_FIRST);
    }

    /**
     * Returns every revision of a key like {@link #history(Key)}, in the given order. A server of release 0.3.0 or
     * older rejects the order newest first.
     */
    public Iterable<Revision> history(Key key, Revision.Order order) {
        return () -> new PagingIterator<>(cursor -> revisions(key, order, null, cursor));
    }

    /**
     * Returns one page of a key's revisions, including deletions and expired revisions.
     *
     * @param pageSize the maximum number of revisions, 1 to 1,000
     * @param cursor the {@link Page#cursor} of the previous page, which may come from another client; null for the
     *     first page
     */
    public Page<Revision> historyPage(Key key, Revision.Order order, int pageSize, @Nullable String cursor) {
        return revisions(key, order, pageSize, cursor);
    }

    private Page<Revision> revisions(Key key, Revision.Order order, @Nullable Integer limit, @Nullable String cursor) {
        boolean reverse = order.equals(Revision.Order.NEWEST_FIRST);
        ApiCall<Page<Revision>> call = EntryCalls.history(key.tableName(), key.bytes(), reverse, cursor, limit)
                .map(page -> ResultConverter.page(page, ResultConverter::revision));
        // "Not found" means an empty history only on the first page. Later, it must not look like the last page.
        return cursor != null
                ? runner.call(call)
                : runner.call(warnings.of(key.tableName(), true, call.orEmpty(ErrorCode.NOT_FOUND)))
                        .orElse(new Page<>(List.of(), null));
    }

    /**
     * Opens a change stream, which delivers the selected entries as they are written, optionally starting at a past
     * sequence number. Returns once the stream is connected, so no entry written after that is missed. Close the watch
     * when you are done.
     *
     * @throws RefusedException if the server rejects the request
     * @throws UnreachableException if no server responds in time, or the thread is interrupted
     */
    public Watch watch(WatchRequest request) {
        Watch watch = new Watch(runner, request, watches::remove);
        watches.add(watch);
        try {
            watch.connected();
            return watch;
        } catch (InterruptedException e) {
            watch.close();
            Thread.currentThread().interrupt();
            throw new UnreachableException("watching: interrupted while connecting", e);
        } catch (RuntimeException e) {
            watch.close();
            throw e;
        }
    }

    /**
     * Returns the administrative operations: principals, tokens, erasures, retention, backups, signing keys and cluster
     * membership.
     */
    public Admin admin() {
        return admin;
    }

    /** Returns the server's {@code /stats} report, as a map of strings, numbers, booleans, lists and further maps. */
    public Map<String, Object> stats() {
        return runner.call(AdminCalls.stats().map(ResponseFields::asMap));
    }

    /**
     * Makes the server read its whole ledger from disk and verify it. If this client has a remembered checkpoint, the
     * server also checks that the ledger extends it.
     *
     * @param longest the timeout of each attempt
     */
    public VerifyResult verify(Duration longest) {
        Checkpoint remembered = trusted == null ? null : TrustedLedger.load(store);
        return runner.call(
                AdminCalls.verify(VerifyScope.ALL, remembered).within(longest).map(ResultConverter::verified));
    }

    /**
     * Returns how the records of a table differ between two points in time. No request is sent until you use the
     * result.
     *
     * @param from the start of the period; null for before the first entry
     * @param to the end of the period
     * @param query the table, and the filters to apply
     */
    public Diff diff(@Nullable AsOf from, AsOf to, DiffQuery query) {
        return new Diff(runner, warnings, from == null ? null : from.point(), to.point(), query);
    }

    /**
     * Returns one page of the entries that were written between two points in time, newest first. A page may be empty
     * even though more pages follow.
     *
     * @param from the start of the period; null for before the first entry
     * @param to the end of the period
     * @param cursor the cursor of the previous page of the same query, which may come from another client; null for the
     *     first page
     */
    public Activity activity(@Nullable AsOf from, AsOf to, ActivityQuery query, @Nullable String cursor) {
        ActivityRequest request = new ActivityRequest(from == null ? null : from.point(), to.point(), query, cursor);
        return runner.call(warnings.of(null, cursor == null, DiffCalls.activity(request, to.point(), false)))
                .toActivity();
    }

    /**
     * Returns one page of entries like {@link #activity}, for a cursor supplied by an untrusted user. As in
     * {@link #scanPageUntrusted}, the cursor only says where to continue, so it cannot reach entries outside the
     * period.
     */
    public Activity activityUntrusted(@Nullable AsOf from, AsOf to, ActivityQuery query, @Nullable String cursor) {
        ActivityRequest request = new ActivityRequest(from == null ? null : from.point(), to.point(), query, cursor);
        return runner.call(warnings.of(null, cursor == null, DiffCalls.untrustedActivity(request)))
                .toActivity();
    }

    /**
     * Returns a warning for each recording gap in a period: an interval in which changes, or their authors, may be
     * missing from the ledger. Show the warnings alongside a diff, an activity list or a history. They are not signed.
     * The list is always empty with a server of release 0.4.0.
     *
     * @param table the table; null for all tables that the caller may see
     * @param from the start of the period; null for the start of the ledger
     * @param to the end of the period
     */
    public List<String> breaks(@Nullable String table, @Nullable AsOf from, AsOf to) {
        TableName name = table == null ? null : TableName.of(table);
        return runner.call(DiffCalls.breaks(name, from == null ? null : from.point(), to.point())
                        .orEmptyIf(ApiProblem::isUnknownRoute))
                .orElse(List.of());
    }

    // ---- Queries and secondary indexes

    /**
     * Returns the records that match a query, all from one snapshot. Pages are fetched lazily, as in {@link #scan}. For
     * a query that groups or aggregates, use {@link #groups} instead: iterating this result would throw an
     * {@link IllegalArgumentException}.
     */
    public Iterable<Row> find(Find find) {
        return () -> new PagingIterator<>(
                cursor -> findPage(find.giving(false), cursor).page());
    }

    /**
     * Returns one page of a query's results, with the secondary index that the server used and other statistics.
     *
     * @param cursor the {@link Page#cursor} of the previous page; null for the first page
     * @throws RefusedException if the query cannot be parsed, or would read more than {@link Find#scanLimit} entries
     */
    public Found findPage(Find find, @Nullable String cursor) {
        return runner.call(find.page(warnings, EntryDetail.VALUE, cursor).map(Found::of));
    }

    /**
     * Returns one page of a query's results like {@link #findPage}, for a cursor supplied by an untrusted user. As in
     * {@link #scanPageUntrusted}, the cursor only says where to continue.
     */
    public Found findPageUntrusted(Find find, @Nullable String cursor) {
        return runner.call(find.untrustedPage(warnings, cursor).map(Found::of));
    }

    /**
     * Returns the result rows of an aggregation. The query must use {@link Find#groupBy}, {@link Find#sum},
     * {@link Find#min} or {@link Find#max}, or iterating throws an {@link IllegalArgumentException}. To learn also
     * which fields were missing or unreadable, use {@link #findPage}.
     */
    public Iterable<Hits.Group> groups(Find find) {
        return () -> new PagingIterator<>(
                cursor -> findPage(find.giving(true), cursor).pageOfGroups());
    }

    /** Returns only the keys of the records that match a query. Otherwise like {@link #find}. */
    public Iterable<Key> keys(Find find) {
        return () -> new PagingIterator<>(cursor -> runner.call(
                find.giving(false).page(warnings, EntryDetail.KEY, cursor).map(ResultConverter::keys)));
    }

    /** Returns the number of records that match a query, as counted by the server. */
    public long count(Find find) {
        return runner.call(find.count(warnings)).count();
    }

    /** Returns the secondary indexes of the tables that the caller may read. */
    public List<Index> indexes() {
        return runner.call(AdminCalls.indexes()).stream()
                .map(ResultConverter::index)
                .toList();
    }

    /**
     * Creates a secondary index, which the server builds in the background. Creating the same index again has no
     * effect.
     *
     * @param fields the indexed JSON fields, such as {@code customer.id, date:desc}
     * @return the sequence number of the entry that defines the index
     * @throws RefusedException if the index exists with another definition, or the table does not exist
     */
    public long createIndex(String table, String name, String fields) {
        return writes.entry(AdminCalls.createIndex(table, name, fields, false));
    }

    /**
     * Creates a unique secondary index; the parameters and result are those of {@link #createIndex}. Later writes are
     * rejected if another key has the same values in the indexed fields ({@link RefusedException#isDuplicateValue}).
     *
     * @throws RefusedException if the table has ever been written to, or for the reasons of {@link #createIndex}
     */
    public long createUniqueIndex(String table, String name, String fields) {
        return writes.entry(AdminCalls.createIndex(table, name, fields, true));
    }

    /**
     * Deletes a secondary index.
     *
     * @return the sequence number of the entry that records the deletion
     * @throws RefusedException if there is no such index
     * @throws OutcomeUnknownException if the index may or may not have been deleted; the client does not retry the call
     */
    public long deleteIndex(String table, String name) {
        return writes.entry(AdminCalls.deleteIndex(table, name));
    }

    // ---- Proofs

    /**
     * Returns the verified reads and writes, whose results are derived only from proofs that the client has checked.
     *
     * @throws IllegalStateException if the client has no verifier keys
     */
    public VerifiedCalls verified() {
        return new VerifiedCalls(runner, writes, trusted(), warnings, InstantSource.system());
    }

    /**
     * Returns the proved reads, which also prove that a result is complete, or else throw. They work only on tables for
     * which {@link #setProved} has enabled state proofs.
     *
     * @throws IllegalStateException if the client has no verifier keys
     */
    public ProvedReads proved() {
        return new ProvedReads(trusted(), warnings, InstantSource.system());
    }

    /**
     * Enables or disables state proofs for a table, which {@link #proved} needs, and returns the table's properties.
     * The server processes the table's existing entries in the background.
     *
     * @throws RefusedException if the table does not exist, or if {@code proved} is false and state proofs were never
     *     enabled
     * @throws OutcomeUnknownException if the change may or may not have been made; the client does not retry it
     */
    public Table setProved(String name, boolean proved) {
        return writes.table(AdminCalls.defineTable(List.of(new Operation.SetProved(TableName.of(name), proved))));
    }

    /**
     * Fetches and checks the receipt (inclusion proof) of a key's newest entry, which may be a deletion or have
     * expired. Returns empty if the server reports that the key was never written, which is not proved.
     *
     * @throws UnprovedException if the receipt is invalid, or is for another key
     * @throws LedgerConflictException if the receipt's checkpoint does not extend the remembered one
     * @throws StaleCheckpointException if the server has no checkpoint as new as the remembered one
     * @throws IllegalStateException if the client has no verifier keys
     */
    public Optional<ProvedReceipt> receipt(Key key) {
        return Optional.ofNullable(trusted().receipt(key.tableName(), key.bytes(), null));
    }

    /**
     * Fetches and checks the receipt of the key's entry with the given sequence number. Otherwise like
     * {@link #receipt(Key)}.
     */
    public Optional<ProvedReceipt> receipt(Key key, long sequence) {
        return Optional.ofNullable(trusted().receipt(key.tableName(), key.bytes(), sequence));
    }

    /**
     * Fetches and checks the receipt of the entry with the given sequence number, whatever its key. Invalid proofs
     * cause the same exceptions as in {@link #receipt(Key)}.
     *
     * @throws RefusedException if there is no such entry
     * @throws IllegalStateException if the database has shards, because each shard has its own sequence numbers
     */
    public ProvedReceipt receipt(long sequence) {
        List<LedgerId> ledgers = trusted().all();
        if (ledgers.size() > 1) {
            throw new IllegalStateException("each shard has its own sequence numbers: also give the ledger or the key");
        }
        return receipt(ledgers.get(0), sequence);
    }

    /**
     * Fetches and checks the receipt of an entry of a given ledger. Unlike {@link #receipt(long)}, this also works with
     * shards.
     *
     * @param ledger the entry's ledger, such as {@link Commit#ledgerId}
     * @throws RefusedException if there is no such entry
     */
    public ProvedReceipt receipt(LedgerId ledger, long sequence) {
        return Optional.ofNullable(trusted().receipt(ledger, sequence))
                .orElseThrow(() -> new RefusedException(ApiProblem.of(404, "NotFound", "no entry " + sequence)));
    }

    /**
     * Reads a key and checks its receipt, like {@link VerifiedCalls#get(Key)} but without a verdict. Returns empty if
     * the key is deleted or expired, or if the server reports that it was never written. Nothing proves that the entry
     * is the key's newest.
     *
     * @throws UnprovedException if the receipt is invalid or for another key, or if the value is erased or withheld, in
     *     which case {@link UnprovedException#state} says which
     */
    public Optional<ProvedEntry> getVerified(Key key) {
        var read = new ReceiptRead(trusted(), StateQuestion.key(key.tableName(), key.bytes()), AsOf.NOW, Instant.now());
        return read.first().map(row -> {
            if (row.value() == null) {
                throw UnprovedException.withoutValue(row.state(), read.evidence());
            }
            return Objects.requireNonNull(read.receipt()).entry();
        });
    }

    /**
     * Fetches and checks the bundle of a transaction: the receipts that prove that the whole transaction was committed.
     *
     * @param transaction the transaction's id, such as {@link Commit#transaction} or {@link Transaction#id}
     * @throws RefusedException if the transaction was not committed, or the caller may not see its entries
     * @throws UnprovedException if the bundle is invalid, or is for another transaction
     * @throws LedgerConflictException if one of the bundle's checkpoints does not extend the remembered one
     */
    public ProvedBundle bundle(String transaction) {
        return bundle(transaction, Demands.NONE);
    }

    /**
     * Fetches and checks a bundle like {@link #bundle(String)}, and also requires witness cosignatures or a time stamp
     * on each of its checkpoints. Throws the same exceptions as {@link #endorsed} if those are missing.
     */
    public ProvedBundle bundle(String transaction, Demands demands) {
        return trusted().bundle(transaction, demands);
    }

    /**
     * Fetches and checks a new receipt for the entry of an existing one, with the witness cosignatures or time stamp
     * that {@code demands} requires.
     *
     * @throws RefusedException with status 409 until the server's anchors have confirmed the entry
     * @throws UnprovedException if the new receipt is invalid, or does not meet the demands
     * @throws LedgerConflictException if the new receipt's checkpoint is inconsistent with the remembered one
     */
    public ProvedReceipt endorsed(ProvedReceipt receipt, Demands demands) {
        return trusted().endorsed(receipt, demands, runner::call);
    }

    /**
     * Fetches the ledger's newest signed checkpoint, checks that it extends the remembered one, and remembers it
     * instead. If the server signs immediately, the checkpoint covers every write that was acknowledged to this client.
     * To be sure that a given entry is covered, fetch its receipt. With shards, this is the checkpoint of shard 0.
     *
     * @throws LedgerConflictException if the checkpoint does not extend the remembered one
     * @throws StaleCheckpointException if the server has no checkpoint as new as the remembered one
     * @throws UnprovedException if the checkpoint's signatures are invalid or too few
     * @throws IllegalStateException if the client has no verifier keys
     */
    public Checkpoint checkpoint() {
        return trusted().newest(trusted().all().get(0));
    }

    /**
     * Fetches, checks and remembers the newest checkpoint of every shard, as {@link #checkpoint} does for one. Returns
     * them in shard order.
     */
    public List<Checkpoint> checkpoints() {
        return trusted().all().stream().map(trusted()::newest).toList();
    }

    /**
     * Returns the newest checkpoint that this client has checked and stored, or null if there is none yet. With shards,
     * this is the checkpoint of shard 0.
     *
     * @throws IllegalStateException if the client has no verifier keys
     */
    public @Nullable Checkpoint rememberedCheckpoint() {
        TrustedDatabase unused = trusted();
        return TrustedLedger.load(store);
    }

    /**
     * Returns the newest checkpoint that this client has checked and stored for a given shard's ledger, or null if
     * there is none yet.
     *
     * @throws IllegalStateException if the client has no verifier keys
     */
    public @Nullable Checkpoint rememberedCheckpoint(LedgerId ledger) {
        return trusted().remembered(ledger);
    }

    /**
     * Fetches the consistency proof that the ledger's first {@code from} blocks are a prefix of its first {@code to}
     * blocks. The proof is not checked: call {@link GrowthProof#verify} with two checkpoints that you have kept.
     *
     * @throws RefusedException if {@code from} is larger than {@code to}, or the ledger has fewer than {@code to}
     *     blocks
     */
    public GrowthProof consistency(long from, long to) {
        return runner.call(ProofCalls.USUAL.consistency(from, to));
    }

    /** Fetches a consistency proof like {@link #consistency(long, long)}, for a given shard's ledger. */
    public GrowthProof consistency(LedgerId ledger, long from, long to) {
        return runner.call(new ProofCalls(ledger, false).consistency(from, to));
    }

    /**
     * Returns the public keys that the server publishes for all its ledgers. Proofs checked with keys obtained this way
     * are only as trustworthy as the server.
     */
    public List<String> verifierKeys() {
        return admin.signingKeys().stream().map(key -> key.key().toString()).toList();
    }

    /**
     * Sends a low-level API call with this client's retries, and waits for its result.
     *
     * @hidden
     */
    @Internal
    public <T> T call(ApiCall<T> call) {
        return runner.call(call);
    }

    /**
     * Returns the object that checks this client's proofs, or null if the client has no verifier keys.
     *
     * @hidden
     */
    @Internal
    public @Nullable TrustedDatabase trustedDatabase() {
        return trusted;
    }

    private TrustedDatabase trusted() {
        if (trusted == null) {
            throw new IllegalStateException(
                    "nothing can be proved without the ledger's verifier keys: BlockDbClientBuilder.verifierKeys");
        }
        return trusted;
    }

    /**
     * Aborts calls in progress, closes all watches, and releases the client's threads and connections. Later calls
     * throw an {@link IllegalStateException}.
     */
    @Override
    public void close() {
        List.copyOf(watches).forEach(Watch::close);
        runner.close();
        writes.close();
    }
}
