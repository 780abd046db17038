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
 * A client of a BlockDB server.
 *
 * <p><b>Retries.</b> A call that fails on the way is repeated if that is safe, for as long as
 * {@link BlockDbClientBuilder#retryFor} allows, with another server if there are several. No write happens twice. If a
 * write may have been carried out but no answer confirms it, the call fails with {@link OutcomeUnknownException}.
 *
 * <p><b>Proofs.</b> With the ledger's verifier keys, {@link #verified}, {@link #proved} and the methods that follow
 * them check what the server returns, and remember the newest checkpoint. One that does not continue it is rejected,
 * whoever signed it: {@link LedgerConflictException} carries both. The results of all other methods are not proved.
 *
 * <p><b>Warnings.</b> A read of the past leaves out records that have expired since, and the ledger may have recording
 * gaps. The client reports both to {@link BlockDbClientBuilder#onWarning}, by default to the log.
 *
 * <p><b>Errors</b> are {@link BlockDbClientException}s, which are unchecked. Futures fail with the same exceptions. An
 * interrupt ends a waiting call, and the thread's interrupt flag stays set.
 *
 * <p>Threading: safe for use by several threads. One client is enough for a program; it keeps connections open between
 * calls.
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
     * Builds a client for one server, or for several that serve the same ledger.
     *
     * @param urls such as {@code http://127.0.0.1:8080}; a path after the port is kept
     * @throws IllegalArgumentException if there is no address, or one is invalid
     */
    public static BlockDbClientBuilder builder(String... urls) {
        return new BlockDbClientBuilder(List.of(urls));
    }

    // ---- Writing

    /**
     * Puts a key, and returns when it is durable. In a write-once table, putting the same value again returns the first
     * commit.
     *
     * @throws RefusedException if a key of a write-once table already has another value
     *     ({@link RefusedException#isDuplicateKey}), or for another reason; nothing was written
     * @throws OutcomeUnknownException if it may have been written
     */
    public Commit put(Key key, byte[] value) {
        return runner.await(writes.of(new Batch().put(key, value), false));
    }

    /** Like {@link #put(Key, byte[])}; the value is the text in UTF-8. */
    public Commit put(Key key, String value) {
        return put(key, StrictText.utf8(value));
    }

    /** Like {@link #put(Key, byte[])}, for the end user of {@link Author#onBehalfOf}. */
    public Commit put(Key key, byte[] value, Author onBehalfOf) {
        return runner.await(writes.of(new Batch().put(key, value).by(onBehalfOf), false));
    }

    /** Like {@link #put(Key, String)}, for the end user of {@link Author#onBehalfOf}. */
    public Commit put(Key key, String value, Author onBehalfOf) {
        return put(key, StrictText.utf8(value), onBehalfOf);
    }

    /** Like {@link #put(Key, byte[])}, without waiting. */
    public CompletableFuture<Commit> putAsync(Key key, byte[] value) {
        return runner.start(writes.of(new Batch().put(key, value), false));
    }

    /**
     * Deletes a key of a versioned table: from then on it reads as absent, but its history stays.
     *
     * @throws RefusedException if the table is write-once, or the key is absent
     * @throws OutcomeUnknownException if it may have been deleted
     */
    public Commit delete(Key key) {
        return runner.await(writes.of(new Batch().delete(key), false));
    }

    /** Like {@link #delete(Key)}, for the end user of {@link Author#onBehalfOf}. */
    public Commit delete(Key key, Author onBehalfOf) {
        return runner.await(writes.of(new Batch().delete(key).by(onBehalfOf), false));
    }

    /** Like {@link #delete(Key)}, without waiting. */
    public CompletableFuture<Commit> deleteAsync(Key key) {
        return runner.start(writes.of(new Batch().delete(key), false));
    }

    /**
     * Writes all of a batch or nothing, and returns when it is durable.
     *
     * @throws RefusedException if a rule refuses the batch; {@link RefusedException#operations} lists the operations
     *     that caused it
     * @throws OutcomeUnknownException if the whole batch may have been written
     */
    public Commit write(Batch batch) {
        return runner.await(writes.of(batch, true));
    }

    /** Like {@link #write}, without waiting. */
    public CompletableFuture<Commit> writeAsync(Batch batch) {
        return runner.start(writes.of(batch, true));
    }

    /**
     * Erases the value of one entry permanently. Every proof stays valid. The server's warnings of other copies go to
     * the {@link System.Logger}, and {@link Admin#erase} returns them.
     *
     * @param sequence sequence number of the entry, as {@link #history} returns it
     * @param reason stays in the ledger permanently. Readers can test a guess at it, so give a ticket number, and no
     *     facts
     * @return sequence number of the entry that records the erasure
     * @throws RefusedException if there is no such entry, or its table was not erasable when it was written
     */
    public long erase(Key key, long sequence, String reason) {
        return erase(key, sequence, reason, Author.NONE);
    }

    /** Like {@link #erase(Key, long, String)}, for the end user of {@link Author#onBehalfOf}. */
    public long erase(Key key, long sequence, String reason, Author onBehalfOf) {
        return writes.entry(AdminCalls.erase(key.tableName(), key.bytes(), sequence, reason, onBehalfOf, null));
    }

    /**
     * Erases the values of all revisions of a key, or of all but the newest. If one of them cannot be erased, none is.
     * What is written meanwhile stays. After a failure, repeat the call: it erases what is left, and what was written
     * since.
     *
     * @param reason the reason, which is stored in the ledger permanently
     * @return how many values the last attempt has erased. {@link Admin#eraseRevisions} reports more
     * @throws RefusedException if the key has no revision, if a value is protected or was written while its table was
     *     not erasable, or if the server runs release 0.3.0 or an older one
     */
    public long eraseRevisions(Key key, RevisionScope scope, String reason) {
        return eraseRevisions(key, scope, reason, Author.NONE);
    }

    /** Like {@link #eraseRevisions(Key, RevisionScope, String)}, for the end user of {@link Author#onBehalfOf}. */
    public long eraseRevisions(Key key, RevisionScope scope, String reason, Author onBehalfOf) {
        return writes.erased(AdminCalls.eraseRevisions(key.tableName(), key.bytes(), scope, reason, onBehalfOf, null));
    }

    // ---- Transactions

    /** Begins a transaction. The caller commits or closes it. */
    public Transaction begin() {
        return begin(Author.NONE);
    }

    /** Like {@link #begin()}, for the end user of {@link Author#onBehalfOf}. */
    public Transaction begin(Author onBehalfOf) {
        return new Transaction(runner, false, onBehalfOf, writes::checked);
    }

    /** Begins a transaction that only reads. It may read any amount, and meets no conflict. */
    public Transaction beginReadOnly() {
        return new Transaction(runner, true, Author.NONE, writes::checked);
    }

    /**
     * Runs work in a transaction, commits it, and returns the work's result. After a conflict or a lost connection the
     * work runs again, for as long as {@link BlockDbClientBuilder#retryFor} allows. If it throws, nothing is written.
     */
    public <T extends @Nullable Object> T transact(Function<Transaction, T> work) {
        return transact(Author.NONE, work);
    }

    /** Like {@link #transact(Function)}, for the end user of {@link Author#onBehalfOf}. */
    public <T extends @Nullable Object> T transact(Author onBehalfOf, Function<Transaction, T> work) {
        return Transaction.repeat(runner, () -> begin(onBehalfOf), work);
    }

    // ---- Tables

    /** All tables. */
    public List<Table> tables() {
        return runner.call(EntryCalls.tables(null, false)).tables().stream()
                .map(table -> writes.learned(table.info()))
                .toList();
    }

    /**
     * Creates a table. Creating it again with the same properties has no effect.
     *
     * @throws RefusedException if it exists with other properties, or has entries already
     */
    public Table createTable(Table table) {
        TablePolicy policy = TablePolicy.valueOf(table.policy().name());
        return writes.table(AdminCalls.defineTable(
                List.of(new Operation.CreateTable(TableName.of(table.name()), policy, table.erasable()))));
    }

    /**
     * Sets whether values written to a table from now on can be erased later.
     *
     * @throws OutcomeUnknownException if the change may have been made; the client does not repeat it
     */
    public Table alterTable(String name, boolean erasable) {
        return writes.table(AdminCalls.defineTable(List.of(new Operation.AlterTable(TableName.of(name), erasable))));
    }

    /**
     * Sets what a table requires of later values: see {@link RefusedException#isRuleViolated}.
     *
     * @param condition as in {@link Find}, such as {@code amount >= 0}; empty for no rule
     * @throws OutcomeUnknownException if the change may have been made; the client does not repeat it
     */
    public Table setRule(String name, String condition) {
        return writes.table(AdminCalls.defineTable(List.of(new Operation.SetRule(TableName.of(name), condition))));
    }

    /**
     * Sets whether tables that were not created take writes. Returns the sequence number of the entry that says so.
     *
     * @throws OutcomeUnknownException if the change may have been made; the client does not repeat it
     */
    public long setImplicitTables(boolean allowed) {
        return writes.entry(AdminCalls.setImplicitTables(allowed));
    }

    /** The rules of the tables that the caller may use, and whether tables must be created. */
    public TableRules rules() {
        return runner.call(EntryCalls.tables(null, false)).rules();
    }

    // ---- Reading

    /**
     * The newest value of a key; empty if it is absent.
     *
     * @throws RefusedException if the value was erased ({@link RefusedException#erasureSequence}), or for another
     *     reason
     */
    public Optional<Revision> get(Key key) {
        return runner.await(getting(key, null));
    }

    /** Like {@link #get(Key)}, without waiting. */
    public CompletableFuture<Optional<Revision>> getAsync(Key key) {
        return runner.start(getting(key, null));
    }

    /**
     * Like {@link #get(Key)}, for the state after the block of the given height. Also empty if there is no such block.
     */
    public Optional<Revision> getAt(Key key, long height) {
        return runner.await(getting(key, height));
    }

    /** Like {@link #get(Key)}, for the state of all shards at the {@link Page#cut} of an earlier answer. */
    public Optional<Revision> getAt(Key key, String cut) {
        return runner.await(getting(key, cut));
    }

    /** Like {@link #get(Key)}, for the state of a past time. Also empty if the ledger does not reach that time. */
    public Optional<Revision> getAt(Key key, Instant time) {
        return runner.await(getting(key, time));
    }

    /** Like {@link #get(Key)}, at any moment. */
    public Optional<Revision> get(Key key, AsOf asOf) {
        return runner.await(getting(key, asOf.point()));
    }

    private Function<CancellableOperation, CompletableFuture<Optional<Revision>>> getting(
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
     * The keys of a table and their values, as of one moment. Pages are fetched as they are needed, so the iterator can
     * throw {@link BlockDbClientException}s too.
     */
    public Iterable<Row> scan(Scan scan) {
        return () -> new PagingIterator<>(cursor -> scanPage(scan, cursor));
    }

    /**
     * One page of a scan.
     *
     * @param cursor of the previous page; null for the first
     */
    public Page<Row> scanPage(Scan scan, @Nullable String cursor) {
        return scan.requireInRange(
                runner.call(scan.page(warnings, EntryDetail.VALUE, cursor).map(ResultConverter::rows)));
    }

    /**
     * Like {@link #scanPage}, for a cursor that comes from a user. Only its position counts, so each page shows the
     * moment of the scan, by default the present. A server of 0.4.0 or older refuses the cursor.
     */
    public Page<Row> scanPageUntrusted(Scan scan, @Nullable String cursor) {
        return runner.call(scan.untrustedPage(warnings, cursor).map(ResultConverter::rows));
    }

    /** Like {@link #scanPage}, without waiting. */
    public CompletableFuture<Page<Row>> scanPageAsync(Scan scan, @Nullable String cursor) {
        return runner.start(operation -> operation
                .send(scan.page(warnings, EntryDetail.VALUE, cursor).map(ResultConverter::rows))
                .thenApply(scan::requireInRange));
    }

    /** Like {@link #scan}, but without the values, which the server does not read. */
    public Iterable<Key> keys(Scan scan) {
        return () -> new PagingIterator<>(cursor ->
                runner.call(scan.page(warnings, EntryDetail.KEY, cursor).map(ResultConverter::keys)));
    }

    /**
     * The number of keys that a scan finds, as of one moment. The server counts them; a large table takes several
     * requests.
     */
    public long count(Scan scan) {
        Iterable<Long> parts = () -> new PagingIterator<>(cursor -> runner.call(
                scan.count(warnings, cursor).map(part -> new Page<>(List.of(part.count()), part.cursor()))));
        return StreamSupport.stream(parts.spliterator(), false).reduce(0L, Long::sum);
    }

    /**
     * Every revision of a key, the oldest first, including deletions and expired revisions; empty if the key was never
     * written. Pages are fetched as in {@link #scan}.
     */
    public Iterable<Revision> history(Key key) {
        return history(key, Revision.Order.OLDEST_FIRST);
    }

    /** Like {@link #history(Key)}, in either order. A server of 0.3.0 or older refuses to list the newest first. */
    public Iterable<Revision> history(Key key, Revision.Order order) {
        return () -> new PagingIterator<>(cursor -> revisions(key, order, null, cursor));
    }

    /**
     * One page of {@link #history(Key, Revision.Order)}.
     *
     * @param pageSize the most revisions, 1 to 1,000
     * @param cursor of the previous page, which another client may have read; null for the first
     */
    public Page<Revision> historyPage(Key key, Revision.Order order, int pageSize, @Nullable String cursor) {
        return revisions(key, order, pageSize, cursor);
    }

    private Page<Revision> revisions(Key key, Revision.Order order, @Nullable Integer limit, @Nullable String cursor) {
        boolean reverse = order.equals(Revision.Order.NEWEST_FIRST);
        ApiCall<Page<Revision>> call = EntryCalls.history(key.tableName(), key.bytes(), reverse, cursor, limit)
                .map(page -> ResultConverter.page(page, ResultConverter::revision));
        // A later page that is missing must not look like the end of the history.
        return cursor != null
                ? runner.call(call)
                : runner.call(warnings.of(key.tableName(), true, call.orEmpty(ErrorCode.NOT_FOUND)))
                        .orElse(new Page<>(List.of(), null));
    }

    /**
     * Follows the entries of the ledger as they are written, from any sequence number on. Returns when it is connected;
     * every entry written after that is delivered.
     *
     * @throws RefusedException if the server refuses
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

    /** Principals, tokens, erasures, backups, signing keys and the cluster. */
    public Admin admin() {
        return admin;
    }

    /** The server's {@code /stats}: strings, numbers, booleans, lists, and maps of them. */
    public Map<String, Object> stats() {
        return runner.call(AdminCalls.stats().map(ResponseFields::asMap));
    }

    /**
     * Makes the server verify its ledger, and compare it with the remembered checkpoint, if there is one. The server
     * reads the whole ledger from disk.
     *
     * @param longest how long it may take
     */
    public VerifyResult verify(Duration longest) {
        Checkpoint remembered = trusted == null ? null : TrustedLedger.load(store);
        return runner.call(
                AdminCalls.verify(VerifyScope.ALL, remembered).within(longest).map(ResultConverter::verified));
    }

    /**
     * What has happened to the records of a table between two moments. A null {@code from} is before the first entry.
     */
    public Diff diff(@Nullable AsOf from, AsOf to, DiffQuery query) {
        return new Diff(runner, warnings, from == null ? null : from.point(), to.point(), query);
    }

    /**
     * Returns one page of the entries that were written between two moments, the newest first. A page may be empty
     * although more follow.
     *
     * @param from null for before the first entry
     * @param cursor of the previous page of the same query, which another client may have read; null for the first
     */
    public Activity activity(@Nullable AsOf from, AsOf to, ActivityQuery query, @Nullable String cursor) {
        ActivityRequest request = new ActivityRequest(from == null ? null : from.point(), to.point(), query, cursor);
        return runner.call(warnings.of(null, cursor == null, DiffCalls.activity(request, to.point(), false)))
                .toActivity();
    }

    /**
     * Like {@link #activity}, for a cursor that comes from a user, as in {@link #scanPageUntrusted}. It cannot leave
     * the period.
     */
    public Activity activityUntrusted(@Nullable AsOf from, AsOf to, ActivityQuery query, @Nullable String cursor) {
        ActivityRequest request = new ActivityRequest(from == null ? null : from.point(), to.point(), query, cursor);
        return runner.call(warnings.of(null, cursor == null, DiffCalls.untrustedActivity(request)))
                .toActivity();
    }

    /**
     * A sentence for each time of a period in which changes, or their authors, may not have reached the ledger. Show
     * them beside a diff, an activity or a history. They are not signed, and a server of release 0.4.0 knows none.
     *
     * @param table null for all that the caller may see
     * @param from null if the period has no start
     */
    public List<String> breaks(@Nullable String table, @Nullable AsOf from, AsOf to) {
        TableName name = table == null ? null : TableName.of(table);
        return runner.call(DiffCalls.breaks(name, from == null ? null : from.point(), to.point())
                        .orEmptyIf(ApiProblem::isUnknownRoute))
                .orElse(List.of());
    }

    // ---- Finding by content

    /** The entries that a search finds, as of one moment. Pages are fetched as in {@link #scan}. */
    public Iterable<Row> find(Find find) {
        return () -> new PagingIterator<>(
                cursor -> findPage(find.giving(false), cursor).page());
    }

    /**
     * One page of a search, and the index that was used.
     *
     * @param cursor of the previous page; null for the first
     * @throws RefusedException if the search cannot be parsed, or needs more than {@link Find#scanLimit} entries
     */
    public Found findPage(Find find, @Nullable String cursor) {
        return runner.call(find.page(warnings, EntryDetail.VALUE, cursor).map(Found::of));
    }

    /** Like {@link #findPage}, for a cursor that comes from a user, as in {@link #scanPageUntrusted}. */
    public Found findPageUntrusted(Find find, @Nullable String cursor) {
        return runner.call(find.untrustedPage(warnings, cursor).map(Found::of));
    }

    /** The groups of a search with {@link Find#groupBy} or {@link Find#sum}. {@link #findPage} also has the gaps. */
    public Iterable<Hits.Group> groups(Find find) {
        return () -> new PagingIterator<>(
                cursor -> findPage(find.giving(true), cursor).pageOfGroups());
    }

    /** Like {@link #find}, but without the values. */
    public Iterable<Key> keys(Find find) {
        return () -> new PagingIterator<>(cursor -> runner.call(
                find.giving(false).page(warnings, EntryDetail.KEY, cursor).map(ResultConverter::keys)));
    }

    /** The number of entries that a search finds. The server counts them. */
    public long count(Find find) {
        return runner.call(find.count(warnings)).count();
    }

    /** The indexes of the tables that the caller may read. */
    public List<Index> indexes() {
        return runner.call(AdminCalls.indexes()).stream()
                .map(ResultConverter::index)
                .toList();
    }

    /**
     * Declares an index, which the server builds in the background. Declaring it again has no effect.
     *
     * @param fields such as {@code customer.id, date:desc}
     * @return sequence number of the entry that declares it
     * @throws RefusedException if it exists with another declaration, or the table does not exist
     */
    public long createIndex(String table, String name, String fields) {
        return writes.entry(AdminCalls.createIndex(table, name, fields, false));
    }

    /**
     * Like {@link #createIndex}. From now on a write is refused if another key has the same values in these fields
     * ({@link RefusedException#isDuplicateValue}).
     *
     * @throws RefusedException also if the table was ever written to
     */
    public long createUniqueIndex(String table, String name, String fields) {
        return writes.entry(AdminCalls.createIndex(table, name, fields, true));
    }

    /**
     * Deletes an index.
     *
     * @return sequence number of the entry that records this
     * @throws RefusedException if there is no such index
     * @throws OutcomeUnknownException if it may have been deleted; the client does not repeat the call
     */
    public long deleteIndex(String table, String name) {
        return writes.entry(AdminCalls.deleteIndex(table, name));
    }

    // ---- Proving

    /**
     * The writes and reads whose results come from evidence alone.
     *
     * @throws IllegalStateException if the client has no verifier keys
     */
    public VerifiedCalls verified() {
        return new VerifiedCalls(runner, writes, trusted(), warnings, InstantSource.system());
    }

    /**
     * The reads of proved tables. Each of them proves that nothing is missing, or throws.
     *
     * @throws IllegalStateException if the client has no verifier keys
     */
    public ProvedReads proved() {
        return new ProvedReads(trusted(), warnings, InstantSource.system());
    }

    /**
     * Switches the proofs of state of a table on or off. The server reads the table's entries in the background.
     *
     * @throws RefusedException if the table does not exist, or is switched off and was never proved
     * @throws OutcomeUnknownException if the change may have been made; the client does not repeat it
     */
    public Table setProved(String name, boolean proved) {
        return writes.table(AdminCalls.defineTable(List.of(new Operation.SetProved(TableName.of(name), proved))));
    }

    /**
     * Returns the receipt of a key's newest entry after checking it. Empty if the server says that the key was never
     * written, which is not proved. The entry may be a deletion, or have expired.
     *
     * @throws UnprovedException if the receipt is invalid, or is for another key
     * @throws LedgerConflictException if its checkpoint does not continue the remembered one
     * @throws StaleCheckpointException if the server has no checkpoint as new as the remembered one
     * @throws IllegalStateException if the client has no verifier keys
     */
    public Optional<ProvedReceipt> receipt(Key key) {
        return Optional.ofNullable(trusted().receipt(key.tableName(), key.bytes(), null));
    }

    /** Like {@link #receipt(Key)}, for the key's entry with the given sequence number. */
    public Optional<ProvedReceipt> receipt(Key key, long sequence) {
        return Optional.ofNullable(trusted().receipt(key.tableName(), key.bytes(), sequence));
    }

    /**
     * Like {@link #receipt(Key)}, for the entry with the given sequence number.
     *
     * @throws RefusedException if there is no such entry
     * @throws IllegalStateException if there are shards, because each has an entry with this number
     */
    public ProvedReceipt receipt(long sequence) {
        List<LedgerId> ledgers = trusted().all();
        if (ledgers.size() > 1) {
            throw new IllegalStateException("each shard has its own sequence numbers: also give the ledger or the key");
        }
        return receipt(ledgers.get(0), sequence);
    }

    /** Like {@link #receipt(long)}, in one ledger, such as {@link Commit#ledgerId}. */
    public ProvedReceipt receipt(LedgerId ledger, long sequence) {
        return Optional.ofNullable(trusted().receipt(ledger, sequence))
                .orElseThrow(() -> new RefusedException(ApiProblem.of(404, "NotFound", "no entry " + sequence)));
    }

    /**
     * Like {@link VerifiedCalls#get(Key)}, without the verdict. Empty if the key is deleted, expired or, as the server
     * says, never written. That the entry is the newest one is not proved.
     *
     * @throws UnprovedException as for {@link #receipt(Key)}; also if the value is erased or withheld, as its state
     *     says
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
     * Returns the proof that all of a transaction has happened, after checking it.
     *
     * @param transaction its id, such as {@link Commit#transaction}
     * @throws RefusedException if it was not committed, or the caller may not see its entries
     * @throws UnprovedException if the bundle is invalid, or is for another transaction
     * @throws LedgerConflictException if one of its checkpoints does not continue the remembered one
     */
    public ProvedBundle bundle(String transaction) {
        return bundle(transaction, Demands.NONE);
    }

    /**
     * Like {@link #bundle(String)}, with cosignatures or a time stamp in each part. Fails as {@link #endorsed} does.
     */
    public ProvedBundle bundle(String transaction, Demands demands) {
        return trusted().bundle(transaction, demands);
    }

    /**
     * Returns a receipt of the same entry that carries cosignatures or a time stamp, after checking it.
     *
     * @throws RefusedException with status 409 until the server's anchors have confirmed the entry
     * @throws UnprovedException if the new receipt is invalid, or does not meet the demands
     * @throws LedgerConflictException if its checkpoint and the remembered one are not of one history
     */
    public ProvedReceipt endorsed(ProvedReceipt receipt, Demands demands) {
        return trusted().endorsed(receipt, demands, runner::call);
    }

    /**
     * Returns the ledger's newest signed checkpoint after checking that it continues the remembered one, and remembers
     * it in its place. If the server signs at once, it covers every write that this client got an answer for. A receipt
     * always covers its entry. With shards, this is about shard 0.
     *
     * @throws LedgerConflictException if it does not continue the remembered one
     * @throws StaleCheckpointException if the server has no checkpoint as new as the remembered one
     * @throws UnprovedException if its signatures are not valid or not sufficient
     * @throws IllegalStateException if the client has no verifier keys
     */
    public Checkpoint checkpoint() {
        return trusted().newest(trusted().all().get(0));
    }

    /** Like {@link #checkpoint}, for all ledgers, in the order of the shards. */
    public List<Checkpoint> checkpoints() {
        return trusted().all().stream().map(trusted()::newest).toList();
    }

    /** The newest checkpoint that this client has trusted; null if there was none yet. */
    public @Nullable Checkpoint rememberedCheckpoint() {
        TrustedDatabase unused = trusted();
        return TrustedLedger.load(store);
    }

    /** Like {@link #rememberedCheckpoint()}, for the ledger of any shard. */
    public @Nullable Checkpoint rememberedCheckpoint(LedgerId ledger) {
        return trusted().remembered(ledger);
    }

    /**
     * Returns the proof that the first {@code from} blocks of the ledger are the beginning of its first {@code to}
     * blocks. {@link GrowthProof#verify} checks it against two checkpoints that the caller has kept.
     *
     * @throws RefusedException if {@code from} is larger than {@code to}, or the ledger has fewer blocks
     */
    public GrowthProof consistency(long from, long to) {
        return runner.call(ProofCalls.USUAL.consistency(from, to));
    }

    /** Like {@link #consistency(long, long)}, for the ledger of any shard. */
    public GrowthProof consistency(LedgerId ledger, long from, long to) {
        return runner.call(new ProofCalls(ledger, false).consistency(from, to));
    }

    /**
     * The verifier keys that the server publishes, of all its ledgers. Proofs checked with keys from this source are
     * only as trustworthy as the server.
     */
    public List<String> verifierKeys() {
        return admin.signingKeys().stream().map(key -> key.key().toString()).toList();
    }

    /**
     * Sends a call, with this client's retries.
     *
     * @hidden
     */
    @Internal
    public <T> T call(ApiCall<T> call) {
        return runner.call(call);
    }

    /**
     * Null if the client has no verifier keys.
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
     * Ends calls in progress and watches, and frees the client's threads and connections. Later calls throw an
     * {@link IllegalStateException}.
     */
    @Override
    public void close() {
        List.copyOf(watches).forEach(Watch::close);
        runner.close();
    }
}
