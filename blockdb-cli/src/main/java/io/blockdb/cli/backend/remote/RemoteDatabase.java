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
 * A database on a server.
 *
 * <p>Threading: one thread at a time.
 */
public final class RemoteDatabase implements Database, Proofs, Maintenance {
    /** The failure of {@link #changeKey} if the server is too old to prepare a key. */
    public static final class CannotPrepareException extends IOException {
        private static final long serialVersionUID = 1L;

        private CannotPrepareException(String server, Throwable refusal) {
            super(server + " runs a release that cannot prepare a key: upgrade it first", refusal);
        }
    }

    private final SocketTransport transport;
    private final ApiConnection connection;
    private final ProofCalls proofs;
    private final RemoteStore store;
    private @Nullable String author;
    private @Nullable Boolean sharded;

    /** Creates the database of some servers. Nothing is sent yet. */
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
     * One ledger of the same server, for its keys, heights and proofs.
     *
     * @param cosigned whether all members that hold the ledger should sign receipts and checkpoints
     */
    public RemoteDatabase ledger(@Nullable LedgerId ledger, boolean cosigned) {
        return new RemoteDatabase(transport, connection, new ProofCalls(ledger, cosigned));
    }

    /** The same ledger, whose receipts and bundles carry what is wanted. */
    public RemoteDatabase wanting(Wanted wanted) {
        return new RemoteDatabase(transport, connection, proofs.wanting(wanted));
    }

    /** The newest checkpoint that carries what is wanted. */
    public Checkpoint endorsed(Wanted wanted) throws IOException {
        return execute(proofs.wanting(wanted).checkpoint(0));
    }

    /** Sends a call, and reports a refusal as the engine would. */
    public <T> T execute(ApiCall<T> call) throws IOException {
        return store.execute(call);
    }

    /** Sends a call, and leaves its failure as it is. */
    public <T> T send(ApiCall<T> call) throws IOException {
        return Task.await(store.newOperation().send(call));
    }

    /** A transaction that the caller has begun. */
    public Tx transaction(TxCalls calls) {
        return new RemoteTx(store, calls);
    }

    /** The newest writes that were sent through this object. */
    public Collection<WriteResult> ownWrites() {
        return store.ownWrites();
    }

    /** The host and port of the server, for messages. */
    public String hostAndPort() {
        return ApiConnection.hostAndPort(connection.server());
    }

    /** The address of the first server. What is remembered about the ledger is stored under it. */
    public String address() {
        return transport.servers().get(0).toString();
    }

    /** Whether the connections to all servers use TLS. */
    public boolean isSecure() {
        return transport.servers().stream().allMatch(SocketTransport::isSecure);
    }

    /** The fields of a report such as {@code /cluster/status}, whether the server is healthy or not. */
    public Map<String, Object> fetchReport(String path) throws IOException {
        return execute(AdminCalls.report(path)).asMap();
    }

    /** Watches entries as they are written. The function makes the request that goes on after an event. */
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
            TableName table, byte[] key, long sequence, String reason, String named, @Nullable Duration patience)
            throws IOException {
        return execute(AdminCalls.erase(table, key, sequence, reason, RemoteStore.onBehalfOf(named), patience)
                .map(RemoteDatabase::erased));
    }

    @Override
    public ErasedRecord eraseRevisions(
            TableName table, byte[] key, RevisionScope scope, String reason, String named, @Nullable Duration patience)
            throws IOException {
        return execute(AdminCalls.eraseRevisions(table, key, scope, reason, RemoteStore.onBehalfOf(named), patience)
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

    /** Shards make no difference to a user who may not read, who gets false. */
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

    /** The ledgers of all shards. Without shards that is one null. */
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
        List<StoreSnapshot> moments = new ArrayList<>();
        for (LedgerId ledger : ledgers()) {
            moments.add(ledger(ledger, false).now());
        }
        return moments;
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

    /** The receipt of the layout; null without shards. */
    public @Nullable Receipt layout() throws IOException {
        return execute(proofs.layout()).orElse(null);
    }

    /** The bundle of a transaction; null if no ledger has its commit. */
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
     * Makes the server write a backup to its directory for backups.
     *
     * @param directory the backup's name in that directory
     * @throws IllegalArgumentException if it is not a plain name
     * @throws NotAllowedException if there is something else with that name, or the server writes no backups
     */
    @Override
    public BackupReport backup(Path directory, BackupOptions how, CopyProgress progress) throws IOException {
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
