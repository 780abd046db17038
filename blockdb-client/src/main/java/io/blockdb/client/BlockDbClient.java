package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.Receipt;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A client of a BlockDB server.
 *
 * <pre>{@code
 * try (BlockDbClient client = BlockDbClient.builder("https://ledger.example:8080")
 *         .token(System.getenv("BLOCKDB_TOKEN"))
 *         .verifierKeys("blockdb/f5b165224a58b791df6af1d8303e61cd+0c8848c5+AX…")
 *         .checkpointStore(CheckpointStore.inFile(Path.of("ledger.checkpoint")))
 *         .build()) {
 *     Commit commit = client.put(Key.of("invoice-17"), "paid");
 *     String value = client.get(Key.of("invoice-17")).orElseThrow().text();
 *     ProvedReceipt proved = client.receipt(commit.sequence());
 *     Files.writeString(Path.of("invoice-17.receipt"), proved.receipt().toJson());
 * }
 * }</pre>
 *
 * <p><b>Retries.</b> A call that fails on the way is repeated after a growing pause, for as long as
 * {@link BlockDbClientBuilder#retryFor} allows, with another server if there are several. Only calls that are safe to
 * repeat are repeated: reads; writes to write-once tables, where an identical write has no further effect; and all
 * other writes, because the client sends an {@code Idempotency-Key} with each, by which the server recognises it for 24
 * hours. {@link #alterTable} and {@link #deleteIndex} are not repeated once they may have arrived.
 * If a write may have been carried out but no
 * answer confirms it, the call always fails with {@link OutcomeUnknownException}.
 *
 * <p><b>Proofs.</b> With the ledger's verifier keys, {@link #receipt(Key)}, {@link #getVerified} and
 * {@link #checkpoint} check what the server returns, and remember the newest checkpoint. A checkpoint that does not
 * continue the remembered one is rejected, whoever signed it: {@link LedgerConflictException} carries both. The results
 * of all other methods are not proved.
 *
 * <p><b>Errors</b> are {@link BlockDbClientException}s, which are unchecked. Futures fail with the same exceptions. An
 * interrupt ends a waiting call, and the thread's interrupt flag stays set.
 *
 * <p>Threading: safe for use by several threads. One client is enough for a program; it keeps connections open between
 * calls.
 */
public final class BlockDbClient implements AutoCloseable {
    private final Transport transport;
    private final Duration timeout;
    private final int answerLengthMax;
    private final Writes writes;
    private final @Nullable TrustedLedger trusted;
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();

    BlockDbClient(
            Transport transport,
            Duration timeout,
            int answerLengthMax,
            @Nullable CheckpointVerifier keys,
            CheckpointStore store) {
        this.transport = transport;
        this.timeout = timeout;
        this.answerLengthMax = answerLengthMax;
        this.trusted = keys == null ? null : new TrustedLedger(keys, store, new FromServer());
        TablePolicies policies = new TablePolicies(transport, Call.get("/api/v1/tables", Call.JSON, timeout));
        this.writes = new Writes(
                transport,
                policies,
                timeout,
                keys == null ? null : keys.origin().ledgerId(),
                this::checked);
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
        return writes.put(key, value).await();
    }

    /** Like {@link #put(Key, byte[])}; the value is the text in UTF-8. */
    public Commit put(Key key, String value) {
        return put(key, StrictText.utf8(value));
    }

    /** Like {@link #put(Key, byte[])}, without waiting. */
    public CompletableFuture<Commit> putAsync(Key key, byte[] value) {
        return writes.put(key, value);
    }

    /**
     * Deletes a key of a versioned table: from then on it reads as absent, but its history stays.
     *
     * @throws RefusedException if the table is write-once, or the key is absent
     * @throws OutcomeUnknownException if it may have been deleted
     */
    public Commit delete(Key key) {
        return writes.delete(key).await();
    }

    /** Like {@link #delete}, without waiting. */
    public CompletableFuture<Commit> deleteAsync(Key key) {
        return writes.delete(key);
    }

    /**
     * Writes all of a batch or nothing, and returns when it is durable.
     *
     * @throws RefusedException if a rule refuses the batch; {@link RefusedException#operations} lists the operations
     *     that caused it
     * @throws OutcomeUnknownException if the whole batch may have been written
     */
    public Commit write(Batch batch) {
        return writes.write(batch).await();
    }

    /** Like {@link #write}, without waiting. */
    public CompletableFuture<Commit> writeAsync(Batch batch) {
        return writes.write(batch);
    }

    /**
     * Erases the value of one entry permanently. Every proof stays valid.
     *
     * @param sequence sequence number of the entry, as {@link #history} returns it
     * @param reason the reason, which is stored in the ledger permanently
     * @return sequence number of the entry that records the erasure
     * @throws RefusedException if there is no such entry, or its table was not erasable when it was written
     */
    public long erase(Key key, long sequence, String reason) {
        return writes.erase(key, sequence, reason);
    }

    // ---- Tables

    /** All tables. */
    public List<Table> tables() {
        return writes.tables();
    }

    /**
     * Creates a table. Creating it again with the same properties has no effect.
     *
     * @throws RefusedException if it exists with other properties, or has entries already
     */
    public Table createTable(Table table) {
        return writes.createTable(table);
    }

    /**
     * Sets whether values written to a table from now on can be erased later.
     *
     * @throws OutcomeUnknownException if the change may have been made; the client does not repeat it
     */
    public Table alterTable(String name, boolean erasable) {
        return writes.alterTable(name, erasable);
    }

    // ---- Reading

    /**
     * The newest value of a key; empty if it is absent.
     *
     * @throws RefusedException if the value was erased ({@link RefusedException#erasureSequence}), or for another reason
     */
    public Optional<Revision> get(Key key) {
        return get(key, null).await();
    }

    /** Like {@link #get(Key)}, without waiting. */
    public CompletableFuture<Optional<Revision>> getAsync(Key key) {
        return get(key, null);
    }

    /**
     * Like {@link #get(Key)}, for the state after the block of the given height. Also empty if there is no such block.
     */
    public Optional<Revision> getAt(Key key, long height) {
        return get(key, height).await();
    }

    private Pending<Optional<Revision>> get(Key key, @Nullable Long at) {
        Call call = read(Paths.ofKey("/api/v1/get/", key).with("at", at));
        return found(call, answer -> Answers.found(answer, key, this::checkLedger));
    }

    /** Sends a call. An answer "not found" becomes an empty result. */
    private <T> Pending<Optional<T>> found(Call call, Function<Answer, T> parser) {
        Pending<Optional<T>> pending = new Pending<>();
        CompletableFuture<Optional<T>> sent =
                pending.now(call, transport.send(call, answer -> Optional.of(parser.apply(answer))));
        return pending.endingAs(sent.exceptionallyCompose(failure -> {
            Throwable cause = Pending.unwrapped(failure);
            return cause instanceof RefusedException refused && refused.error().equals("NotFound")
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : CompletableFuture.failedFuture(cause);
        }));
    }

    /**
     * The keys of a table and their values, as of one moment. Pages are fetched as they are needed, so the iterator can
     * throw {@link BlockDbClientException}s too.
     */
    public Iterable<Row> scan(Scan scan) {
        return () -> new Listing<>(cursor -> scanPage(scan, cursor));
    }

    /**
     * One page of a scan.
     *
     * @param cursor of the previous page; null for the first
     */
    public Page<Row> scanPage(Scan scan, @Nullable String cursor) {
        return page(scan, cursor).await();
    }

    /** Like {@link #scanPage}, without waiting. */
    public CompletableFuture<Page<Row>> scanPageAsync(Scan scan, @Nullable String cursor) {
        return page(scan, cursor);
    }

    private Pending<Page<Row>> page(Scan scan, @Nullable String cursor) {
        Call call = Call.get(scan.path(cursor), Call.JSON, timeout);
        Pending<Page<Row>> pending = new Pending<>();
        return pending.endingAs(pending.now(call, transport.send(call, answer -> Answers.rows(answer, scan.table()))));
    }

    /** Like {@link #scan}, but without the values, which the server does not read. */
    public Iterable<Key> keys(Scan scan) {
        return () -> new Listing<>(cursor -> transport.call(
                Call.get(scan.path(cursor, true), Call.JSON, timeout), answer -> Answers.keys(answer, scan.table())));
    }

    /**
     * The number of keys that a scan finds, as of one moment. The server counts them; a large table takes several
     * requests.
     */
    public long count(Scan scan) {
        long count = 0;
        for (Long part : (Iterable<Long>) () -> new Listing<>(
                cursor -> transport.call(Call.get(scan.countPath(cursor), Call.JSON, timeout), Answers::count))) {
            count += part;
        }
        return count;
    }

    /**
     * Every revision of a key, the oldest first, including deletions and expired revisions; empty if the key was never
     * written. Pages are fetched as in {@link #scan}.
     */
    public Iterable<Revision> history(Key key) {
        return () -> new Listing<>(cursor -> {
            Call call = read(Paths.ofKey("/api/v1/history/", key).with("cursor", cursor));
            return found(call, answer -> Answers.history(answer, key)).await().orElse(new Page<>(List.of(), null));
        });
    }

    /**
     * Follows the entries of the ledger as they are written, from any sequence number on. Returns when it is connected;
     * every entry written after that is delivered.
     *
     * @throws RefusedException if the server refuses
     */
    public Watch watch(WatchRequest request) {
        Watch watch = new Watch(transport, request, timeout, answerLengthMax, watches::remove);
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

    /** The server's {@code /stats}: strings, numbers, booleans, lists, and maps of them. */
    public Map<String, Object> stats() {
        return transport.call(Call.get("/stats", Call.JSON, timeout), Answers::fields);
    }

    /**
     * Makes the server verify its ledger, and compare it with the remembered checkpoint, if there is one. The server
     * reads the whole ledger from disk.
     *
     * @param longest how long it may take
     */
    public VerifyResult verify(Duration longest) {
        Checkpoint remembered = trusted == null ? null : trusted.remembered();
        Call call = new Call("POST", "/verify", Bodies.verify(remembered), Call.JSON, null, Call.Repeat.READ, longest);
        return transport.call(call, Answers::verified);
    }

    // ---- Finding by content

    /** The entries that a search finds, as of one moment. Pages are fetched as in {@link #scan}. */
    public Iterable<Row> find(Find find) {
        return () -> new Listing<>(cursor -> findPage(find, cursor).page());
    }

    /**
     * One page of a search, and the index that was used.
     *
     * @param cursor of the previous page; null for the first
     * @throws RefusedException if the search cannot be parsed, or needs more than {@link Find#scanLimit} entries
     */
    public Found findPage(Find find, @Nullable String cursor) {
        return transport.call(read(find.path(cursor)), answer -> Answers.searched(answer, find.table()));
    }

    /** Like {@link #find}, but without the values. */
    public Iterable<Key> keys(Find find) {
        return () -> new Listing<>(cursor -> transport.call(
                read(find.path(cursor).withFlag("keys_only", true)), answer -> Answers.keys(answer, find.table())));
    }

    /** The number of entries that a search finds. The server counts them. */
    public long count(Find find) {
        return transport
                .call(read(find.path(null).withFlag("count", true)), Answers::count)
                .items()
                .get(0);
    }

    /** The indexes of the tables that the caller may read. */
    public List<Index> indexes() {
        return transport.call(read(Paths.of("/api/v1/indexes")), Answers::indexes);
    }

    /**
     * Declares an index, which the server builds in the background. Declaring it again has no effect.
     *
     * @param fields such as {@code customer.id, date:desc}
     * @return sequence number of the entry that declares it
     * @throws RefusedException if it exists with another declaration, or the table does not exist
     */
    public long createIndex(String table, String name, String fields) {
        return writes.createIndex(table, name, fields, false);
    }

    /**
     * Like {@link #createIndex}. From now on a write is refused if another key has the same values in these fields
     * ({@link RefusedException#isDuplicateValue}).
     *
     * @throws RefusedException also if the table was ever written to
     */
    public long createUniqueIndex(String table, String name, String fields) {
        return writes.createIndex(table, name, fields, true);
    }

    /**
     * Deletes an index.
     *
     * @return sequence number of the entry that records this
     * @throws RefusedException if there is no such index
     * @throws OutcomeUnknownException if it may have been deleted; the client does not repeat the call
     */
    public long deleteIndex(String table, String name) {
        return writes.deleteIndex(table, name);
    }

    // ---- Proving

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
        Call call = read(Paths.ofKey("/api/v1/receipt/", key));
        return proved(
                call, receipt -> receipt.table().equals(key.table()) && Arrays.equals(receipt.key(), key.bytes()));
    }

    /**
     * Like {@link #receipt(Key)}, for the entry with the given sequence number.
     *
     * @throws RefusedException if there is no such entry
     */
    public ProvedReceipt receipt(long sequence) {
        Call call = read(Paths.of("/api/v1/ledger/receipt").with("sequence", sequence));
        return proved(call, receipt -> receipt.sequence() == sequence)
                .orElseThrow(() -> new RefusedException(new Problem(
                        404, true, "NotFound", "no entry " + sequence, List.of(), -1, null, -1, null, null)));
    }

    /**
     * The newest value of a key, with a checked proof. Empty if the key was deleted, or if the server says that it was
     * never written. The entry says when it expires. That it is the newest one is not proved: the server says so, as of
     * the checkpoint.
     *
     * @throws UnprovedException as for {@link #receipt(Key)}; also if the value is withheld because it was erased or
     *     the caller may not read it
     */
    public Optional<ProvedEntry> getVerified(Key key) {
        Optional<ProvedReceipt> proved = receipt(key);
        if (proved.isPresent()
                && !proved.get().entry().deletion()
                && proved.get().entry().value() == null) {
            throw new UnprovedException(
                    "the receipt proves the entry of " + key + " but withholds its value",
                    proved.get().receipt().toJson(),
                    null);
        }
        return proved.map(ProvedReceipt::entry).filter(entry -> !entry.deletion());
    }

    private Optional<ProvedReceipt> proved(Call call, Predicate<Receipt> wanted) {
        TrustedLedger ledger = trusted();
        try {
            return checked(ledger, call, wanted);
        } catch (StaleCheckpointException stale) {
            // Requesting a checkpoint this new makes a lagging replica catch up, or answer that it cannot.
            ledger.newest();
            return checked(ledger, call, wanted);
        }
    }

    private Optional<ProvedReceipt> checked(TrustedLedger ledger, Call call, Predicate<Receipt> wanted) {
        Checkpoint before = ledger.remembered();
        return found(call, Answers::receipt).await().map(receipt -> {
            if (!wanted.test(receipt)) {
                throw new UnprovedException(
                        "the receipt is for a different entry than the one requested", receipt.toJson(), null);
            }
            return ledger.check(receipt, before);
        });
    }

    /**
     * Returns the ledger's newest signed checkpoint after checking that it continues the remembered one, and remembers
     * it in its place. If the server signs at once, it covers every write that this client got an answer for. A receipt
     * always covers its entry.
     *
     * @throws LedgerConflictException if it does not continue the remembered one
     * @throws StaleCheckpointException if the server has no checkpoint as new as the remembered one
     * @throws UnprovedException if its signatures are not valid or not sufficient
     * @throws IllegalStateException if the client has no verifier keys
     */
    public Checkpoint checkpoint() {
        return trusted().newest();
    }

    /** The newest checkpoint that this client has trusted; null if there was none yet. */
    public @Nullable Checkpoint rememberedCheckpoint() {
        return trusted().remembered();
    }

    /**
     * Returns the proof that the first {@code from} blocks of the ledger are the beginning of its first {@code to}
     * blocks. {@link GrowthProof#verify} checks it against two checkpoints that the caller has kept.
     *
     * @throws RefusedException if {@code from} is larger than {@code to}, or the ledger has fewer blocks
     */
    public GrowthProof consistency(long from, long to) {
        return new FromServer().growth(from, to);
    }

    /**
     * The verifier keys that the server publishes. Proofs checked with keys from this source are only as trustworthy as
     * the server.
     */
    public List<String> verifierKeys() {
        return transport.call(Call.get("/api/v1/ledger/keys", Call.TEXT, timeout), Answers::lines);
    }

    private TrustedLedger trusted() {
        if (trusted == null) {
            throw new IllegalStateException(
                    "nothing can be proved without the ledger's verifier keys: BlockDbClientBuilder.verifierKeys");
        }
        return trusted;
    }

    /** Gets checkpoints and the proofs between them from the server. */
    private final class FromServer implements TrustedLedger.Source {
        @Override
        public Checkpoint checkpoint(long atLeast) {
            Paths path = Paths.of("/api/v1/ledger/checkpoint").with("at_least", atLeast == 0 ? null : atLeast);
            return transport.call(Call.get(path.toString(), Call.TEXT, timeout), Answers::checkpoint);
        }

        @Override
        public GrowthProof growth(long from, long to) {
            Paths path =
                    Paths.of("/api/v1/ledger/consistency").with("from", from).with("to", to);
            return transport.call(read(path), Answers::growth);
        }
    }

    // ---- Sending

    private Call read(Paths path) {
        return Call.get(path.toString(), Call.JSON, timeout);
    }

    private Commit checked(Commit commit) {
        checkLedger(commit.ledgerId());
        return commit;
    }

    private void checkLedger(LedgerId answered) {
        if (trusted != null && !trusted.origin().ledgerId().equals(answered)) {
            throw new UnprovedException(
                    "the server's ledger is " + answered + ", the verifier keys are for ledger "
                            + trusted.origin().ledgerId() + ": it is another database",
                    "",
                    null);
        }
    }

    // ---- Closing

    /**
     * Ends calls in progress and watches, and frees the client's threads and connections. Later calls throw an
     * {@link IllegalStateException}.
     */
    @Override
    public void close() {
        List.copyOf(watches).forEach(Watch::close);
        transport.close();
    }
}
