package io.blockdb.cli.backend.remote;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Accounts;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.cli.backend.NotAllowedException;
import io.blockdb.cli.backend.ServerTexts;
import io.blockdb.cli.backend.TableListing;
import io.blockdb.cli.backend.Verification;
import io.blockdb.cli.backend.WritePermissions;
import io.blockdb.client.trust.CrossShardWrites;
import io.blockdb.client.wire.AccountCalls;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiConnection;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.ErasureList;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.client.wire.TxCalls;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Erasure;
import io.blockdb.db.ErasureCopies;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.ProvedTables;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.VerifyScope;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.Wanted;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.EntryKey;
import io.blockdb.service.ErasedRecord;
import io.blockdb.service.ErasedValue;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.KeyChange;
import io.blockdb.service.Maintenance;
import io.blockdb.service.Proofs;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A database on a server, accessed through the HTTP API.
 *
 * <p>Threading: not thread-safe.
 */
public final class RemoteDatabase implements Database, Proofs, Maintenance {
    /** Thrown by {@link #changeKey} if the server's release is too old to prepare a signing key. */
    public static final class CannotPrepareException extends IOException {
        private static final long serialVersionUID = 1L;

        private CannotPrepareException(String server, Throwable rejection) {
            super(server + " runs a release that cannot prepare a key: upgrade it first", rejection);
        }
    }

    private final SocketTransport transport;
    private final ApiConnection connection;
    private final ProofCalls proofs;
    private final RemoteStore store;
    private @Nullable String author;
    private @Nullable Boolean sharded;

    /** Creates a client for the transport's servers. Nothing is sent yet. */
    public RemoteDatabase(SocketTransport transport) {
        this(transport, new ApiConnection(transport.servers(), transport), ProofCalls.USUAL);
    }

    private RemoteDatabase(SocketTransport transport, ApiConnection connection, ProofCalls proofs) {
        this.transport = transport;
        this.connection = connection;
        this.proofs = proofs;
        this.store = new RemoteStore(connection, proofs.ledger());
    }

    /**
     * Returns a view of the same server whose public keys, heights and proofs are those of one ledger.
     *
     * @param ledger the ledger of a shard; null to let the server choose
     * @param cosigned whether receipts and checkpoints should be signed by a majority of the members that hold the
     *     ledger
     */
    public RemoteDatabase ledger(@Nullable LedgerId ledger, boolean cosigned) {
        return new RemoteDatabase(transport, connection, new ProofCalls(ledger, cosigned));
    }

    /**
     * Returns a view of the same ledger that requests witness cosignatures or a time stamp with its receipts and
     * bundles.
     */
    public RemoteDatabase wanting(Wanted wanted) {
        return new RemoteDatabase(transport, connection, proofs.wanting(wanted));
    }

    /** Fetches the newest checkpoint that has the requested witness cosignatures or time stamp. */
    public Checkpoint endorsed(Wanted wanted) throws IOException {
        return execute(proofs.wanting(wanted).checkpoint(0));
    }

    /**
     * Sends a call and waits for its result. An error response becomes the exception that the embedded engine would
     * throw.
     */
    public <T> T execute(ApiCall<T> call) throws IOException {
        return store.execute(call);
    }

    /**
     * Sends a call and waits for its result. Unlike {@link #execute}, it throws a failure as an untranslated
     * {@link CallException}.
     */
    public <T> T send(ApiCall<T> call) throws IOException {
        return Task.await(store.newOperation().send(call));
    }

    /** Wraps a transaction that the caller has already begun on the server. */
    public Tx transaction(TxCalls calls) {
        return new RemoteTx(store, calls);
    }

    /** Returns, for each ledger, the newest acknowledged write that was sent through this object. */
    public Collection<WriteResult> ownWrites() {
        return store.ownWrites();
    }

    /** Returns the transactions that were committed through this object, and that no proved read has located yet. */
    public CrossShardWrites crossShardWrites() {
        return store.crossShardWrites();
    }

    /** Returns the host and port of the server currently in use, for messages. */
    public String hostAndPort() {
        return ApiConnection.hostAndPort(connection.server());
    }

    /** Returns the URL of the first configured server. Local state about the ledger is stored under that URL. */
    public String address() {
        return transport.servers().get(0).toString();
    }

    /** Returns whether the connections to all servers use TLS. */
    public boolean isSecure() {
        return transport.servers().stream().allMatch(SocketTransport::isSecure);
    }

    /** Fetches the fields of a report such as {@code /cluster/status}, even if the server is unhealthy. */
    public Map<String, Object> fetchReport(String path) throws IOException {
        return execute(AdminCalls.report(path)).asMap();
    }

    /**
     * Opens a change stream, which delivers entries as they are written.
     *
     * @param request builds the request that resumes after a given event id, or starts the stream if the id is null
     */
    public RemoteWatch watch(Function<@Nullable String, ApiRequest> request, SocketTransport.Sleeper pause) {
        return new RemoteWatch(transport, connection, request, pause);
    }

    @Override
    public Store store() {
        return store;
    }

    @Override
    public String author() throws IOException {
        if (author == null) {
            author = execute(AccountCalls.caller().orEmpty(ErrorCode.values())).orElse("");
        }
        return author;
    }

    @Override
    public @Nullable TableListing tablesBeforeWrite() {
        return store.tablesBeforeWrite();
    }

    @Override
    public WritePermissions permissions() throws IOException {
        return execute(ApiRequest.get("/api/v1/auth/whoami")
                        .reading(RemoteDatabase::permissionsOf)
                        .orEmpty(ErrorCode.values()))
                .orElse(WritePermissions.ALL);
    }

    private static WritePermissions permissionsOf(ResponseFields caller) throws IOException, MalformedException {
        return caller.isTrue("auth_enabled")
                ? new WritePermissions(caller.objects(
                        "grants", grant -> new Grant(Role.parse(grant.text("role")), grant.tableOrNull())))
                : WritePermissions.ALL;
    }

    @Override
    public Accounts accounts() {
        return new RemoteAccounts(store);
    }

    @Override
    public List<IndexInfo> indexes() throws IOException {
        return execute(AdminCalls.indexes());
    }

    @Override
    public ErasedValue erase(
            TableName table,
            byte[] key,
            long sequence,
            String reason,
            String requestedAuthor,
            @Nullable Duration timeout)
            throws IOException {
        return execute(AdminCalls.erase(table, key, sequence, reason, RemoteStore.onBehalfOf(requestedAuthor), timeout)
                .map(RemoteDatabase::erased));
    }

    @Override
    public ErasedRecord eraseRevisions(
            TableName table,
            byte[] key,
            RevisionScope scope,
            String reason,
            String requestedAuthor,
            @Nullable Duration timeout)
            throws IOException {
        return execute(AdminCalls.eraseRevisions(
                                table, key, scope, reason, RemoteStore.onBehalfOf(requestedAuthor), timeout)
                        .map(done -> new ErasedRecord(
                                done.number("erased"),
                                done.number("remaining"),
                                done.has("sequence_number") ? erased(done) : null,
                                warnings(done)))
                        .orEmptyIf(ApiProblem::isUnknownRoute))
                .orElseThrow(() -> new IOException("the server, or the member that holds this key, cannot erase several"
                        + " revisions at once: upgrade it, or erase each one with --sequence"));
    }

    private static ErasedValue erased(ResponseFields done) throws IOException, MalformedException {
        return new ErasedValue(
                AdminCalls.commit(done),
                new ErasureCopies(paths(done, "quarantined_copies"), paths(done, "backups"), warnings(done)),
                done.objectsIfAny(
                        "members",
                        each -> new ErasedValue.Member(
                                each.text("id"),
                                each.isTrue("reachable"),
                                each.isTrue("overwritten"),
                                each.isTrue("log_purged"))),
                done.has("backup_pending") ? done.isTrue("backup_pending") : null,
                done.objectsIfAny(
                        "member_backups",
                        each -> new ErasedValue.MemberBackups(
                                each.text("id"), paths(each, "backups"), each.isTrue("incomplete"))));
    }

    private static List<String> warnings(ResponseFields done) throws IOException {
        return done.has("warnings") ? done.items("warnings", String.class) : List.of();
    }

    private static List<Path> paths(ResponseFields done, String name) throws IOException {
        return done.items(name, String.class).stream().map(Path::of).toList();
    }

    @Override
    public void erasures(boolean pendingOnly, Erasure.Visitor visitor) throws IOException {
        for (LedgerId ledger : ledgers()) {
            ErasureList list = new ErasureList(ledger, pendingOnly);
            Optional<ErasureList.Page> first = execute(list.first());
            ErasureList.Page page = first.isPresent() ? first.get() : execute(list.whole());
            while (page != null) {
                for (Erasure erasure : page.erasures()) {
                    visitor.erasure(erasure);
                }
                String cursor = page.cursor();
                page = cursor == null ? null : execute(list.next(cursor));
            }
        }
    }

    /**
     * Returns whether the database is sharded. Returns false if the user lacks the permission to read, because shards
     * make no difference to such a user.
     */
    @Override
    public boolean spansShards() throws IOException {
        if (sharded == null) {
            try {
                sharded = now().cut().hasShards();
            } catch (NotAllowedException e) {
                sharded = false;
            }
        }
        return sharded;
    }

    /** Returns the ledger ids of all shards. For an unsharded database, returns a list with a single null. */
    private List<? extends @Nullable LedgerId> ledgers() throws IOException {
        byte[] key = ShardLayout.KEY.getBytes(StandardCharsets.UTF_8);
        return !spansShards()
                ? Collections.singletonList(null)
                : execute(EntryCalls.get(ShardLayout.TABLE, key, null, EntryDetail.VALUE)
                        .map(layout -> ShardLayout.parse(
                                        Objects.requireNonNull(layout.revision().value()))
                                .ledgers()));
    }

    @Override
    public List<StoreSnapshot> eachLedger() throws IOException {
        List<StoreSnapshot> snapshots = new ArrayList<>();
        for (LedgerId ledger : ledgers()) {
            snapshots.add(ledger(ledger, false).now());
        }
        return snapshots;
    }

    @Override
    public DatabaseStatistics statistics() throws IOException {
        return execute(AdminCalls.stats().map(StatsResponseParser::statistics));
    }

    /** Makes the server verify its ledger, or all shards of its cluster. */
    public Verification verify(VerifyScope scope) throws IOException {
        return execute(AdminCalls.verify(scope, null).in(proofs.ledger()).map(VerifyResponseParser::read));
    }

    // ---- Signing and proving

    @Override
    public Proofs proofs() {
        return this;
    }

    @Override
    public Maintenance maintenance() {
        return this;
    }

    @Override
    public @Nullable Checkpoint newestCheckpoint() throws IOException {
        return execute(proofs.checkpoint(0).orEmpty(ErrorCode.NOT_FOUND)).orElse(null);
    }

    @Override
    public Checkpoint checkpoint() throws IOException {
        return execute(proofs.checkpoint(height() + 1));
    }

    @Override
    public Receipt receipt(EntryKey entry) throws IOException {
        TableName table = entry.table();
        byte[] key = entry.key();
        Receipt receipt = execute(
                table == null || key == null
                        ? proofs.receipt(entry.sequence())
                        : proofs.receipt(table, key, entry.sequence()));
        if (!entry.isAnsweredBy(receipt)) {
            throw invalid("receipt", "it is not about the requested " + entry + " and its key: " + receipt);
        }
        return receipt;
    }

    /** Fetches the receipt of the entry that stores the shard layout. Returns null for an unsharded database. */
    public @Nullable Receipt layout() throws IOException {
        return execute(proofs.layout()).orElse(null);
    }

    /**
     * Fetches the bundle of receipts for a transaction id. Returns null if no ledger has a commit of that transaction.
     */
    public @Nullable Bundle bundle(String transaction) throws IOException {
        Bundle bundle =
                execute(proofs.bundle(transaction).orEmpty(ErrorCode.NOT_FOUND)).orElse(null);
        String found = bundle == null
                ? transaction
                : new String(bundle.parts().get(0).outcome().key(), StandardCharsets.UTF_8);
        if (!found.equals(transaction)) {
            throw invalid("bundle", "expected transaction '" + transaction + "', found '" + found + "'");
        }
        return bundle;
    }

    private IOException invalid(String proof, String why) {
        return new IOException(hostAndPort() + " returned an invalid " + proof + ": " + why);
    }

    @Override
    public StateProof prove(StateQuestion question) throws IOException {
        return execute(proofs.state(question, ProvedTables.LIMIT_MAX));
    }

    @Override
    public ConsistencyProof consistency(long from, long to) throws IOException {
        return execute(proofs.consistency(from, to)).proof();
    }

    @Override
    public List<LedgerKey> keys() throws IOException {
        return execute(proofs.keys());
    }

    @Override
    public List<String> resumeErasure(boolean dryRun, String unused) throws IOException {
        return execute(AdminCalls.resumeErasure(dryRun));
    }

    @Override
    public Map<String, KeyEnd> stolenKeys() throws IOException {
        return execute(proofs.stolenKeys());
    }

    @Override
    public boolean reportStolenKey(String keyId, @Nullable Checkpoint kept) throws IOException {
        return execute(proofs.reportStolenKey(keyId, kept));
    }

    @Override
    public KeyRotation changeKey(KeyChange change, String unused) throws IOException {
        if (change != KeyChange.PREPARE) {
            return execute(proofs.rotateKey(change == KeyChange.REPLACE_LOST));
        }
        try {
            return execute(proofs.prepareKey());
        } catch (IllegalArgumentException e) {
            if (ServerTexts.saysPrepareIsUnknown(e)) {
                throw new CannotPrepareException(hostAndPort(), e);
            }
            throw e;
        }
    }

    /**
     * Makes the server write a snapshot backup under its {@code backup_dir}.
     *
     * @param directory the backup's name within {@code backup_dir}
     * @throws IllegalArgumentException if {@code directory} is a path rather than a plain name
     * @throws NotAllowedException if something else already has that name, or the server does not write backups
     */
    @Override
    public BackupReport backup(Path directory, BackupOptions options, CopyProgress progress) throws IOException {
        if (directory.isAbsolute() || directory.getNameCount() != 1) {
            throw new IllegalArgumentException(
                    "a server writes backups to its own backup_dir: give a name, not the path " + directory);
        }
        try {
            return execute(AdminCalls.backup(directory.toString()));
        } catch (CallException e) {
            throw e.code() == ErrorCode.CONFLICT ? new NotAllowedException(String.valueOf(e.getMessage())) : e;
        }
    }
}
