package io.blockdb.cli.remote;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.cli.database.Accounts;
import io.blockdb.cli.database.Database;
import io.blockdb.cli.database.EntryKey;
import io.blockdb.cli.database.ErasedValue;
import io.blockdb.cli.database.Figures;
import io.blockdb.cli.database.Moment;
import io.blockdb.cli.database.NotAllowedException;
import io.blockdb.cli.database.OpenTransaction;
import io.blockdb.cli.remote.Refusal.AbsentException;
import io.blockdb.cli.remote.Refusal.ConflictException;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.Commit;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Erasure;
import io.blockdb.db.ErasureCopies;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TableSize;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A database on a server. If the answer to a write is lost, the write can be sent again: either repeating it changes
 * nothing, or it has a key by which the server recognizes it.
 *
 * <p>Threading: one thread at a time.
 */
public final class RemoteDatabase implements Database {
    private final Connection connection;
    private final Writing writing;
    private final Sharding sharding = new Sharding(this);
    private final UnaryOperator<Call> amendment;
    private @Nullable String author;

    /** Creates the database of a connection. Nothing is sent yet. */
    public RemoteDatabase(Connection connection) {
        this(connection, UnaryOperator.identity());
    }

    private RemoteDatabase(Connection connection, UnaryOperator<Call> amendment) {
        this.amendment = amendment;
        this.connection = connection;
        this.writing = new Writing(this);
    }

    /** The same server, for requests that all get further parameters. */
    RemoteDatabase amending(UnaryOperator<Call> more) {
        return new RemoteDatabase(connection, call -> more.apply(amendment.apply(call)));
    }

    /** Sends a request, and throws if it is refused. */
    Answer ask(Call call) throws IOException {
        return Refusal.check(connection.send(amendment.apply(call)));
    }

    /** Like {@link #ask}, for an answer in JSON. */
    Fields fields(Call call) throws IOException {
        return ask(call).fields();
    }

    /**
     * Requests a page of a listing.
     *
     * @param wanted a request for a page of the preferred length
     * @param usual a request for a page of the server's own length, for servers that refuse longer pages
     */
    Fields page(Call wanted, Call usual) throws IOException {
        try {
            return fields(wanted);
        } catch (IllegalArgumentException e) {
            return fields(usual);
        }
    }

    /** The state that the server reports, healthy or not. */
    public Health health() throws IOException {
        return Health.of(connection.send(Call.get("/health")));
    }

    /** The host and port of the server, for messages. */
    public String place() {
        return connection.place();
    }

    /**
     * Requests the state of a server, healthy or not: strings, numbers, booleans, and lists and maps of them.
     *
     * @param path such as {@code /cluster/status}
     */
    public Map<String, @Nullable Object> tell(String path) throws IOException {
        Answer answer = connection.send(Call.get(path));
        Fields fields = answer.fields();
        if (fields.has("error")) {
            Refusal.check(answer);
        }
        return fields.asMap();
    }

    /**
     * Adds a running server to the cluster of this server, and returns when it is a member.
     *
     * @param address its address for clients
     * @param raftAddress its address for the other members, or null for the usual port
     */
    public void addMember(String node, String address, @Nullable String raftAddress) throws IOException {
        byte[] body = JsonTree.write(json -> {
            json.writeStringField("node_id", node);
            json.writeStringField("address", address);
            if (raftAddress != null) {
                json.writeStringField("raft_address", raftAddress);
            }
        });
        ask(Call.post("/cluster/add", body).repeatable().patient());
    }

    /** Removes a member from the cluster of this server, and returns when that is committed. */
    public void removeMember(String node) throws IOException {
        ask(Call.delete("/cluster/remove").segment(node).patient());
    }

    /** Watches entries as they are written; begins with {@link Watching#next}. */
    public Watching watch(Watching.Asked asked, Connection.Pause pause) {
        return new Watching(connection, asked, pause);
    }

    /** The address of the server, without a slash at its end. */
    public String address() {
        return connection.address();
    }

    /** Whether the connection uses TLS. */
    public boolean isSecure() {
        return connection.isSecure();
    }

    @Override
    public String author() throws IOException {
        String known = author;
        if (known == null) {
            Answer answer = connection.send(Call.get("/api/v1/auth/whoami"));
            String principal = answer.good() ? answer.fields().textOrNull("principal") : null;
            known = principal == null ? "" : principal;
            author = known;
        }
        return known;
    }

    @Override
    public Accounts accounts() {
        return new RemoteAccounts(this);
    }

    // ---- Writing

    @Override
    public Commit write(WriteBatch batch) throws IOException {
        return writing.write(batch);
    }

    @Override
    public OpenTransaction begin() throws IOException {
        return RemoteTransaction.begin(this);
    }

    @Override
    public long expiryAfter(Duration lifetime) throws IOException {
        return health().time() + lifetime.toNanos() / 1_000;
    }

    @Override
    public Commit createTable(TableName table, TablePolicy policy, boolean erasable) throws IOException {
        byte[] body = JsonTree.write(json -> {
            json.writeStringField("name", table.toString());
            json.writeStringField("policy", policy.toString());
            json.writeBooleanField("erasable", erasable);
        });
        writing.forgetTables();
        return commit(fields(Call.post("/api/v1/tables", body).repeatable()), 1);
    }

    @Override
    public Commit alterTable(TableName table, boolean erasable) throws IOException {
        byte[] body = JsonTree.write(json -> json.writeBooleanField("erasable", erasable));
        // HttpURLConnection does not support PATCH.
        Call call = Call.post("/api/v1/tables", body).segment(table.toString()).repeatable();
        return commit(fields(call), 1);
    }

    /** The server builds the index in the background. */
    @Override
    public Commit createIndex(TableName table, String name, String fields, boolean unique, CopyProgress progress)
            throws IOException {
        byte[] body = JsonTree.write(json -> {
            json.writeStringField("table", table.toString());
            json.writeStringField("name", name);
            json.writeStringField("fields", fields);
            json.writeBooleanField("unique", unique);
        });
        return commit(fields(Call.post("/api/v1/indexes", body).repeatable()), 1);
    }

    @Override
    public Commit deleteIndex(TableName table, String name) throws IOException {
        return commit(fields(Call.delete("/api/v1/indexes").segment(name).with("table", table)), 1);
    }

    @Override
    public List<IndexInfo> indexes() throws IOException {
        List<IndexInfo> indexes = new ArrayList<>();
        for (Fields each : fields(Call.get("/api/v1/indexes")).objects("indexes")) {
            indexes.add(new IndexInfo(
                    TableName.of(each.text("table")),
                    each.text("name"),
                    each.text("fields"),
                    each.truth("unique"),
                    each.number("sequence_number"),
                    each.number("indexed"),
                    each.number("entries"),
                    each.number("bytes")));
        }
        return indexes;
    }

    @Override
    public ErasedValue erase(
            TableName table, byte[] key, long sequence, String reason, String named, @Nullable Duration patience)
            throws IOException {
        byte[] body = JsonTree.write(json -> {
            json.writeStringField("table", table.toString());
            json.writeStringField("key", Base64.getEncoder().encodeToString(key));
            json.writeStringField("encoding", "base64");
            json.writeNumberField("sequence_number", sequence);
            json.writeStringField("reason", reason);
            if (patience != null) {
                json.writeNumberField("wait_ms", patience.toMillis());
            }
        });
        Fields done = fields(Call.post("/api/v1/erase", body).repeatable().patient());
        List<ErasedValue.Member> members = new ArrayList<>();
        for (Fields each : done.has("members") ? done.objects("members") : List.<Fields>of()) {
            members.add(new ErasedValue.Member(
                    each.text("id"), each.truth("reachable"), each.truth("overwritten"), each.truth("log_purged")));
        }
        return new ErasedValue(
                commit(done, 1),
                new ErasureCopies(paths(done.texts("quarantined_copies")), paths(done.texts("backups"))),
                members);
    }

    private static List<Path> paths(List<String> names) {
        return names.stream().map(Path::of).toList();
    }

    /** Reads the commit of a write. */
    static Commit commit(Fields done, int entries) throws IOException {
        return new Commit(
                done.number("sequence_number"),
                entries,
                done.number("height"),
                hash(done.text("block_hash")),
                done.number("timestamp"),
                done.truth("existing"));
    }

    static Hash hash(String hex) throws IOException {
        try {
            return Hash.parse(hex);
        } catch (IllegalArgumentException e) {
            throw new IOException("the server's answer is not understood: '" + hex + "' is not a hash", e);
        }
    }

    @Override
    public void erasures(boolean pendingOnly, Erasure.Visitor visitor) throws IOException {
        for (LedgerId ledger : sharding.ledgers()) {
            Call call = Call.get("/api/v1/erasures").with("pending", pendingOnly ? "true" : null);
            erasures(fields(call.with("ledger", ledger)), visitor);
        }
    }

    private static void erasures(Fields answer, Erasure.Visitor visitor) throws IOException {
        for (Fields each : answer.objects("erasures")) {
            String by = each.textOrNull("author");
            visitor.erasure(new Erasure(
                    each.number("sequence_number"),
                    each.number("erased_sequence"),
                    TableName.of(each.text("table")),
                    each.bytes("key"),
                    each.text("reason"),
                    by == null ? "" : by,
                    each.number("timestamp"),
                    each.truth("pending")));
        }
    }

    // ---- Reading

    @Override
    public long height() throws IOException {
        return now().height();
    }

    @Override
    public Moment now() {
        return at(RemoteMoment.NOW);
    }

    @Override
    public Moment at(long height) {
        return new RemoteMoment(this, null, height);
    }

    @Override
    public Moment atTime(long micros) throws IOException {
        return RemoteMoment.of(this, TimeText.of(micros));
    }

    @Override
    public Moment atCut(String cut) throws IOException {
        return spansShards() ? RemoteMoment.of(this, cut) : Database.super.atCut(cut);
    }

    @Override
    public boolean spansShards() throws IOException {
        return sharding.isUsed();
    }

    @Override
    public List<Moment> eachLedger() throws IOException {
        return sharding.ledgers().stream()
                .<Moment>map(ledger -> new RemoteMoment(this, ledger, RemoteMoment.NOW))
                .toList();
    }

    @Override
    public List<TableInfo> tables() throws IOException {
        return now().tables();
    }

    /** The tables that an answer lists. */
    static List<TableInfo> tables(Fields answer) throws IOException {
        List<TableInfo> tables = new ArrayList<>();
        for (Fields each : answer.objects("tables")) {
            tables.add(new TableInfo(
                    TableName.of(each.text("name")),
                    TablePolicy.parse(each.text("policy")),
                    each.truth("erasable"),
                    each.truth("declared")));
        }
        return tables;
    }

    @Override
    public Map<TableName, TableSize> tableSizes() throws IOException {
        Map<TableName, TableSize> sizes = new HashMap<>();
        for (Fields each :
                fields(Call.get("/api/v1/tables").with("sizes", "true")).objects("tables")) {
            if (each.has("entries")) {
                sizes.put(
                        TableName.of(each.text("name")),
                        new TableSize(each.number("entries"), each.truth("entries_estimated")));
            }
        }
        return sizes;
    }

    @Override
    public Figures figures() throws IOException {
        return StatsAnswer.figures(fields(Call.get("/stats")));
    }

    /** Makes the server verify the data on its disk. */
    public VerifyReport verify(VerifyScope scope) throws IOException {
        return VerifyCall.report(fields(VerifyCall.of(scope)));
    }

    // ---- Signing and proving

    @Override
    public @Nullable Checkpoint newestCheckpoint() throws IOException {
        try {
            return checkpoint(0);
        } catch (AbsentException e) {
            return null;
        }
    }

    @Override
    public Checkpoint checkpoint() throws IOException {
        return checkpoint(height() + 1);
    }

    private Checkpoint checkpoint(long size) throws IOException {
        Call call = Call.get("/api/v1/ledger/checkpoint")
                .with("at_least", size == 0 ? null : size)
                .accept("text/plain, application/problem+json")
                .patient();
        try {
            return Checkpoint.parse(ask(call).body());
        } catch (MalformedException e) {
            throw misread("checkpoint", e);
        }
    }

    IOException misread(String what, MalformedException e) {
        return new IOException(place() + " returned an invalid " + what + ": " + e.getMessage(), e);
    }

    @Override
    public Receipt coveredReceipt(EntryKey entry) throws IOException {
        return receipt(entry);
    }

    @Override
    public Receipt receipt(EntryKey entry) throws IOException {
        byte[] key = entry.key();
        Call call = key == null
                ? Call.get("/api/v1/ledger/receipt")
                : Call.get("/api/v1/receipt").key(key).with("table", entry.table());
        call.with("sequence", entry.sequence()).patient();
        try {
            Receipt receipt = Receipt.parse(ask(call).body());
            if (!entry.isAnsweredBy(receipt)) {
                throw new MalformedException("it is not about the requested " + entry + " and its key: " + receipt);
            }
            return receipt;
        } catch (MalformedException e) {
            throw misread("receipt", e);
        }
    }

    @Override
    public ConsistencyProof consistency(long from, long to) throws IOException {
        Call call = Call.get("/api/v1/ledger/consistency").with("from", from).with("to", to);
        try {
            return GrowthProof.parse(ask(call).body()).proof();
        } catch (MalformedException e) {
            throw misread("consistency proof", e);
        }
    }

    @Override
    public List<LedgerKey> keys() throws IOException {
        List<LedgerKey> keys = new ArrayList<>();
        for (Fields each : fields(Call.get("/api/v1/ledger/keys")).objects("keys")) {
            keys.add(new LedgerKey(
                    verifierKey(each.text("vkey")),
                    each.text("node"),
                    each.number("sequence_number"),
                    each.number("height"),
                    each.number("retired_at_height", -1)));
        }
        return keys;
    }

    private VerifierKey verifierKey(String text) throws IOException {
        try {
            return VerifierKey.parse(text);
        } catch (MalformedException e) {
            throw misread("verifier key", e);
        }
    }

    @Override
    public KeyRotation rotateKey(boolean lost) throws IOException {
        byte[] body = JsonTree.write(json -> json.writeBooleanField("lost", lost));
        Answer answer = ask(Call.post("/api/v1/ledger/keys/rotate", body).patient());
        Fields done = answer.fields();
        List<VerifierKey> retired = new ArrayList<>();
        for (String key : done.texts("retired")) {
            retired.add(verifierKey(key));
        }
        byte[] handover = JsonTree.extract(answer.body(), "handover");
        try {
            return new KeyRotation(
                    verifierKey(done.text("vkey")), retired, handover == null ? null : Receipt.parse(handover));
        } catch (MalformedException e) {
            throw misread("receipt", e);
        }
    }

    // ---- Copies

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
        byte[] body = JsonTree.write(json -> json.writeStringField("name", directory.toString()));
        Fields done;
        try {
            done = fields(Call.post("/api/v1/backup", body).patient());
        } catch (ConflictException e) {
            throw new NotAllowedException(String.valueOf(e.getMessage()));
        }
        return BackupAnswer.report(done);
    }

    /** The exception for a key that should be deleted but does not exist. */
    static RefusedException keyAbsent(AbsentException e) {
        return new RefusedException(RefusedException.Reason.KEY_ABSENT, List.of(), String.valueOf(e.getMessage()));
    }
}
