package io.blockdb.server.grpc;

import static io.blockdb.server.grpc.GrpcClient.batch;
import static io.blockdb.server.grpc.GrpcClient.bytes;
import static io.blockdb.server.grpc.GrpcClient.get;
import static io.blockdb.server.grpc.GrpcClient.operation;
import static io.blockdb.server.grpc.GrpcClient.put;
import static io.blockdb.server.grpc.GrpcClient.refusal;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.grpc.GrpcClient.Exchange;
import io.blockdb.server.http.fixtures.TrialServer;
import io.blockdb.server.security.RecordedReads;
import io.blockdb.server.security.SecurityLog;
import io.blockdb.v1.AlterTableRequest;
import io.blockdb.v1.BlockDbProto;
import io.blockdb.v1.Condition;
import io.blockdb.v1.CreateTableRequest;
import io.blockdb.v1.DeleteRequest;
import io.blockdb.v1.Detail;
import io.blockdb.v1.DiffRequest;
import io.blockdb.v1.FindRequest;
import io.blockdb.v1.GetBundleRequest;
import io.blockdb.v1.GetCheckpointsRequest;
import io.blockdb.v1.GetConsistencyProofRequest;
import io.blockdb.v1.GetReceiptRequest;
import io.blockdb.v1.GetStateProofRequest;
import io.blockdb.v1.HistoryRequest;
import io.blockdb.v1.ListHoldsRequest;
import io.blockdb.v1.ListTablesRequest;
import io.blockdb.v1.PlaceHoldRequest;
import io.blockdb.v1.ReleaseHoldRequest;
import io.blockdb.v1.ResolveTransactionRequest;
import io.blockdb.v1.ScanRequest;
import io.blockdb.v1.ScanResponse;
import io.blockdb.v1.SetImplicitTablesRequest;
import io.blockdb.v1.StreamWriteRequest;
import io.blockdb.v1.StreamWriteResponse;
import io.blockdb.v1.TransactRequest;
import io.blockdb.v1.TransactResponse;
import io.blockdb.v1.WatchRequest;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Every method, called by every kind of caller. A method that the table lacks fails the test. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
final class GrpcRightsTest {
    private enum Kind {
        NOBODY,
        REMOVED,
        NO_GRANTS,
        OTHER_TABLE,
        READER,
        WRITER,
        AUDITOR,
        ADMIN
    }

    private static final Set<Kind> KNOWN = EnumSet.range(Kind.NO_GRANTS, Kind.ADMIN);
    private static final Set<Kind> READS = Set.of(Kind.READER, Kind.ADMIN);
    private static final Set<Kind> WRITES = Set.of(Kind.WRITER, Kind.ADMIN);
    private static final Set<Kind> PROVES = Set.of(Kind.READER, Kind.AUDITOR, Kind.ADMIN);
    private static final TableName TABLE = TableName.of("t");
    private static final TransactRequest.Builder BEGIN =
            TransactRequest.newBuilder().setBegin(TransactRequest.Begin.newBuilder());

    private record Row(Set<Kind> allowed, List<Message.Builder> requests) {
        Row(Set<Kind> allowed, Message.Builder... requests) {
            this(allowed, List.of(requests));
        }

        String method() {
            return requests.get(0).getDescriptorForType().getName().replaceFirst("Request$", "");
        }
    }

    private final Map<Kind, String> tokens = new EnumMap<>(Kind.class);
    private final Queue<String> trail = new ConcurrentLinkedQueue<>();
    private final AppenderBase<ILoggingEvent> lines = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            trail.add(event.getFormattedMessage());
        }
    };
    private final RecordedReads reads = new RecordedReads("t");
    private TrialServer server;
    private BlockDb db;
    private GrpcClient client;
    private List<Row> table;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        server = new TrialServer(
                directory,
                reads.settings(Map.of(
                        "auth.enabled",
                        "true",
                        "auth.require_auth_for_reads",
                        "true",
                        "database.checkpoint_interval",
                        "0")));
        client = new GrpcClient(server.port());
        db = server.node().database();
        db.createTable(TABLE, TablePolicy.VERSIONED, false);
        // With a first root and no interval, only a request for a proof writes another one.
        db.provedTables().set(TABLE, true, "");
        db.provedTables().build(TABLE, (done, total) -> {});
        TableName other = TableName.of("other");
        tokens.put(Kind.REMOVED, token("removed", Grant.of(Role.ADMIN)));
        tokens.put(Kind.NO_GRANTS, token("nothing"));
        tokens.put(Kind.OTHER_TABLE, token("other", new Grant(Role.READER, other), new Grant(Role.WRITER, other)));
        tokens.put(Kind.READER, token("reader", new Grant(Role.READER, TABLE)));
        tokens.put(Kind.WRITER, token("writer", new Grant(Role.WRITER, TABLE)));
        tokens.put(Kind.AUDITOR, token("auditor", Grant.of(Role.AUDITOR)));
        tokens.put(Kind.ADMIN, token("admin", Grant.of(Role.ADMIN)));
        remove("removed");
        lines.start();
        audit().addAppender(lines);
        table = rows();
    }

    private List<Row> rows() throws IOException {
        ByteString key = bytes("k");
        Exchange<TransactResponse> transaction =
                client.as(tokens.get(Kind.ADMIN)).open(GrpcClient.SERVICE + "Transact", TransactResponse.parser());
        String id = transaction.send(BEGIN).next().getTransactionId();
        // A bundle also has the entry before its transaction.
        long sequence =
                db.put(TABLE, new byte[] {'j'}, "secret".getBytes(UTF_8)).sequence();
        TransactRequest.Builder write = TransactRequest.newBuilder().setWrite(operation("t", "k", "secret"));
        transaction
                .send(write)
                .send(TransactRequest.newBuilder().setCommit(TransactRequest.End.newBuilder()))
                .rest();
        return List.of(
                new Row(WRITES, put("t", "w", "v")),
                new Row(WRITES, DeleteRequest.newBuilder().setTable("t").setKey(bytes("w"))),
                new Row(WRITES, batch("t", 0, 2, "v")),
                new Row(
                        Set.of(Kind.ADMIN),
                        batch("t", 0, 2, "v")
                                .addConditions(Condition.newBuilder()
                                        .setTable("t")
                                        .setKey(bytes("x"))
                                        .setIfAbsent(true))),
                new Row(WRITES, StreamWriteRequest.newBuilder().setBatch(batch("t", 0, 2, "v"))),
                new Row(READS, get("t", "k").setReceipt(true)),
                new Row(Set.of(), ScanRequest.newBuilder().setTable("_credentials")),
                new Row(READS, ScanRequest.newBuilder().setTable("t")),
                new Row(READS, FindRequest.newBuilder().setTable("t")),
                new Row(PROVES, DiffRequest.newBuilder().setTable("t")),
                new Row(READS, DiffRequest.newBuilder().setTable("t").setWhere("n > 1")),
                new Row(READS, DiffRequest.newBuilder().setTable("t").setSum("n")),
                new Row(Set.of(), DiffRequest.newBuilder().setTable("_credentials")),
                new Row(READS, HistoryRequest.newBuilder().setTable("t").setKey(key)),
                new Row(
                        PROVES,
                        WatchRequest.newBuilder().setTable("t").setValues(true).setFromSequence(0)),
                new Row(
                        READS,
                        BEGIN,
                        TransactRequest.newBuilder()
                                .setGet(TransactRequest.Get.newBuilder()
                                        .setTable("t")
                                        .setKey(key))),
                new Row(
                        READS,
                        BEGIN,
                        TransactRequest.newBuilder()
                                .setScan(TransactRequest.Scan.newBuilder().setTable("t"))),
                new Row(WRITES, BEGIN, write),
                new Row(KNOWN, ResolveTransactionRequest.newBuilder().setTransactionId(id)),
                new Row(KNOWN, ListTablesRequest.newBuilder()),
                new Row(Set.of(Kind.ADMIN), CreateTableRequest.newBuilder().setName("new")),
                new Row(
                        Set.of(Kind.ADMIN),
                        AlterTableRequest.newBuilder().setName("new").setErasable(true)),
                new Row(
                        Set.of(Kind.ADMIN),
                        SetImplicitTablesRequest.newBuilder().setAllowed(true)),
                new Row(Set.of(Kind.AUDITOR, Kind.ADMIN), ListHoldsRequest.newBuilder()),
                new Row(
                        Set.of(Kind.ADMIN),
                        PlaceHoldRequest.newBuilder().setName("h").setTable("t").setReason("order")),
                new Row(Set.of(Kind.ADMIN), ReleaseHoldRequest.newBuilder().setName("h")),
                new Row(PROVES, GetReceiptRequest.newBuilder().setTable("t").setKey(key)),
                new Row(PROVES, GetReceiptRequest.newBuilder().setSequence(sequence)),
                new Row(PROVES, GetStateProofRequest.newBuilder().setTable("t")),
                new Row(PROVES, GetBundleRequest.newBuilder().setTransactionId(id)),
                new Row(KNOWN, GetCheckpointsRequest.newBuilder()),
                new Row(KNOWN, GetConsistencyProofRequest.newBuilder().setOldSize(1)));
    }

    private static Logger audit() {
        return (Logger) LoggerFactory.getLogger(SecurityLog.LOGGER);
    }

    @AfterAll
    void stop() throws IOException {
        audit().detachAppender(lines);
        reads.close();
        client.close();
        server.close();
    }

    private String token(String name, Grant... grants) throws IOException {
        Principal principal = db.principals().add(name, List.of(grants), "");
        return "Bearer "
                + db.principals().createToken(principal.id(), "", 0, "").text().reveal();
    }

    private void remove(String name) throws IOException {
        db.principals().remove(db.principals().named(name).id(), "");
    }

    @Test
    void theTableHasEveryMethod() {
        assertEquals(
                BlockDbProto.getDescriptor().getServices().get(0).getMethods().stream()
                        .map(method -> method.getName())
                        .collect(Collectors.toSet()),
                table.stream().map(Row::method).collect(Collectors.toSet()));
    }

    /** The second answer if there is one, or else the first. */
    private ByteString answer(Row row, Kind kind) throws IOException {
        try (Exchange<Empty> call =
                client.as(tokens.get(kind)).open(GrpcClient.SERVICE + row.method(), Empty.parser())) {
            row.requests.forEach(call::send);
            Empty first = call.end().next();
            return (row.requests.size() > 1 || row.method().equals("Watch") ? call.next() : first).toByteString();
        }
    }

    @Test
    void aGetThatCannotBeLoggedSendsNoMessage() {
        reads.failing(true);
        try {
            for (String key : List.of("k", "absent")) {
                StatusRuntimeException refusal = assertThrows(
                        StatusRuntimeException.class, () -> answer(new Row(READS, get("t", key)), Kind.READER));
                assertEquals(Code.UNAVAILABLE, refusal.getStatus().getCode());
            }
        } finally {
            reads.failing(false);
        }
    }

    @Test
    @Tag("gate")
    void eachCallerMayDoWhatTheTableSaysAndARefusalIsLoggedAndLeavesNoEntry() throws IOException {
        for (Row row : table) {
            for (Kind kind : Kind.values()) {
                String what = kind + " " + row;
                db.put(TABLE, new byte[] {'w'}, new byte[0]);
                long before = db.snapshot().sequence();
                trail.clear();
                if (row.allowed.contains(kind)) {
                    reads.clear();
                    String answer = answer(row, kind).toStringUtf8();
                    reads.check(
                            what,
                            answer,
                            READS.equals(row.allowed)
                                    || (PROVES.equals(row.allowed)
                                            && !row.method().equals("GetBundle")));
                    assertFalse(
                            !READS.contains(kind) && (answer.contains("secret") || answer.contains("c2VjcmV0")), what);
                    assertTrue(trail.stream().noneMatch(line -> line.startsWith("refused")), what);
                    continue;
                }
                if (row.method().equals("StreamWrite") && KNOWN.contains(kind)) {
                    assertEquals(
                            "FORBIDDEN",
                            StreamWriteResponse.parseFrom(answer(row, kind))
                                    .getError()
                                    .getCode(),
                            what);
                } else {
                    refusal(
                            KNOWN.contains(kind) ? Code.PERMISSION_DENIED : Code.UNAUTHENTICATED,
                            () -> answer(row, kind));
                }
                assertEquals(before, db.snapshot().sequence(), what);
                assertEquals(1, trail.size(), what);
                assertTrue(
                        trail.element()
                                .matches("refused status=40[13] .* source=127.0.0.1 .* path=/" + GrpcClient.SERVICE
                                        + row.method() + " .*"),
                        trail::toString);
            }
        }
    }

    @Test
    @Tag("gate")
    void streamsObeyARemoval() throws Exception {
        GrpcClient caller = client.as(token("leaving", Grant.of(Role.READER), Grant.of(Role.WRITER)));
        for (int i = 0; i < 4; i++) {
            caller.call(batch("long", 100 * i, 100 * (i + 1), "v".repeat(50_000)));
        }
        Exchange<StreamWriteResponse> writes =
                caller.open(GrpcClient.SERVICE + "StreamWrite", StreamWriteResponse.parser());
        Exchange<ScanResponse> scan = caller.start(
                ScanRequest.newBuilder().setTable("long").setDetail(Detail.DETAIL_AUTHOR), ScanResponse.parser());
        assertTrue(writes.send(StreamWriteRequest.newBuilder().setBatch(batch("gone", 0, 1, "v")))
                .next()
                .hasCommit());
        assertEquals("leaving", scan.next().getEntries(0).getAuthorName());

        remove("leaving");

        long before = db.snapshot().sequence();
        try {
            assertEquals(
                    "UNAUTHORIZED",
                    writes.send(StreamWriteRequest.newBuilder().setBatch(batch("gone", 1, 2, "v")))
                            .end()
                            .next()
                            .getError()
                            .getCode());
        } catch (StatusRuntimeException e) {
            assertEquals(Code.UNAUTHENTICATED, e.getStatus().getCode()); // The call has checked its credentials first.
        }
        assertEquals(before, db.snapshot().sequence());
        refusal(Code.UNAUTHENTICATED, scan::rest);
    }

    @Test
    void rulesAndHoldsAreInTheTrailWithTheirAuthorAndWithoutReasons() throws IOException {
        Level before = audit().getLevel();
        audit().setLevel(Level.INFO);
        trail.clear();
        for (Message.Builder request : List.of(
                CreateTableRequest.newBuilder().setName("kept").setKeep("1y"),
                PlaceHoldRequest.newBuilder().setName("case").setTable("kept").setReason("Ada"),
                ReleaseHoldRequest.newBuilder().setName("case").setReason("Ada"))) {
            answer(new Row(Set.of(Kind.ADMIN), request), Kind.ADMIN);
        }
        audit().setLevel(before);
        String author = db.authorOf(db.snapshot().sequence() - 1);
        assertEquals(
                List.of("set the retention of table kept", "placed hold case", "released hold case"),
                trail.stream()
                        .map(line ->
                                line.replaceAll("^done principal=" + author + " .* what=\"| at sequence \\d+\"$", ""))
                        .toList());
    }
}
