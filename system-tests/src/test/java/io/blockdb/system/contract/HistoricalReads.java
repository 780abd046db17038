package io.blockdb.system.contract;

import static io.blockdb.system.contract.HistoricalReads.Kind.CHANGES;
import static io.blockdb.system.contract.HistoricalReads.Kind.LACKING;
import static io.blockdb.system.contract.HistoricalReads.Kind.WHOLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Site;
import io.blockdb.client.AsOf;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Find;
import io.blockdb.client.Key;
import io.blockdb.client.Scan;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.proof.StateQuestion;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.Program;
import io.blockdb.v1.DiffRequest;
import io.blockdb.v1.FindRequest;
import io.blockdb.v1.GetRequest;
import io.blockdb.v1.HistoryRequest;
import io.blockdb.v1.ReadOptions;
import io.blockdb.v1.ScanRequest;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The reads of each interface for {@link HistoricalReadsTest}. The record "short" has expired, "lasting" has not, and "never"
 * was never written.
 *
 * @param keys the public keys of the database
 * @param at a time or a cut; empty for the present
 */
record HistoricalReads(Site site, String node, String keys, String at, boolean sinceExpired) {
    static final String TABLE = "sessions";

    private static final MethodDescriptor.Marshaller<ByteString> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString message) {
            return message.newInput();
        }

        @Override
        public ByteString parse(InputStream message) {
            try {
                return ByteString.readFrom(message);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    enum Kind {
        /** A state that covers the expired record. */
        LACKING,
        /** A state that does not. */
        WHOLE,
        /** A list of changes up to the present. */
        CHANGES
    }

    /** @param said contains the warnings that the reader has got */
    record Read(Kind kind, String name, String said) {}

    List<Read> http() throws IOException {
        String state = at.isEmpty() ? "" : "&at=" + at + "&since_expired=" + sinceExpired;
        Map<Kind, List<String>> routes = Map.of(
                LACKING, List.of("get/short?", "lookup?", "scan?", "scan?count=true&", "find?", "find?sum=n&"),
                WHOLE, List.of("get/lasting?", "get/never?", "scan?prefix=last&", "scan?expired=true&"),
                CHANGES, List.of("history/short?", "history/never?", "diff?", "activity?"));
        List<Read> reads = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            for (String route : routes.get(kind)) {
                String path = "/api/v1/" + route + "table=" + TABLE + (kind == CHANGES ? "" : state);
                JsonNode answer = new ObjectMapper()
                        .readTree(
                                route.equals("lookup?") ? site.post(node, path, "[\"short\"]") : site.get(node, path));
                assertEquals("NotFound", answer.path("error").asText("NotFound"), answer::toString);
                reads.add(new Read(kind, route, answer.path("warnings") + " " + answer.path("breaks")));
            }
        }
        return reads;
    }

    List<Read> grpc() {
        ReadOptions state =
                ReadOptions.newBuilder().setAt(at).setSinceExpired(sinceExpired).build();
        GetRequest.Builder get = GetRequest.newBuilder().setTable(TABLE).setOptions(state);
        HistoryRequest.Builder history = HistoryRequest.newBuilder().setTable(TABLE);
        ManagedChannel channel = Grpc.newChannelBuilderForAddress(
                        "127.0.0.1", URI.create(site.url(node)).getPort(), InsecureChannelCredentials.create())
                .proxyDetector(address -> null)
                .build();
        try {
            return List.of(
                    call(channel, LACKING, get.setKey(ByteString.copyFromUtf8("short"))),
                    call(
                            channel,
                            LACKING,
                            ScanRequest.newBuilder().setTable(TABLE).setOptions(state)),
                    call(
                            channel,
                            LACKING,
                            FindRequest.newBuilder().setTable(TABLE).setOptions(state)),
                    call(channel, WHOLE, get.setKey(ByteString.copyFromUtf8("lasting"))),
                    call(channel, WHOLE, get.setKey(ByteString.copyFromUtf8("never"))),
                    call(channel, CHANGES, history.setKey(ByteString.copyFromUtf8("short"))),
                    call(channel, CHANGES, history.setKey(ByteString.copyFromUtf8("never"))),
                    call(channel, CHANGES, DiffRequest.newBuilder().setTable(TABLE)));
        } finally {
            channel.shutdownNow();
        }
    }

    /** A message has its sentences as plain UTF-8, so it need not be parsed. */
    private static Read call(ManagedChannel channel, Kind kind, Message.Builder request) {
        String name = request.getDescriptorForType().getName().replace("Request", "");
        MethodDescriptor<ByteString, ByteString> method = MethodDescriptor.newBuilder(BYTES, BYTES)
                .setFullMethodName("blockdb.v1.BlockDbService/" + name)
                .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                .build();
        StringBuilder said = new StringBuilder();
        try {
            ClientCalls.blockingServerStreamingCall(
                            channel,
                            method,
                            CallOptions.DEFAULT,
                            request.build().toByteString())
                    .forEachRemaining(message -> said.append(message.toStringUtf8()));
        } catch (StatusRuntimeException e) {
            assertEquals(Status.Code.NOT_FOUND, e.getStatus().getCode(), e::toString);
            said.append(e.getMessage());
        }
        return new Read(kind, name, said.toString());
    }

    List<Read> commandLine(String option, String database) throws IOException {
        String trust = " --verifier-key " + Files.writeString(Path.of(site.path("keys")), keys);
        List<Read> reads = new ArrayList<>();
        CliHarness cli = new CliHarness(Path.of(site.path("unused")))
                .unset("BLOCKDB_DATA_DIR")
                .set("XDG_STATE_HOME", site.path("state"));
        for (Kind kind : Kind.values()) {
            String state =
                    kind == CHANGES || at.isEmpty() ? "" : " --at " + at + (sinceExpired ? " --since-expired" : "");
            for (String command : commands(kind, trust)) {
                CliHarness.Result result = cli.run((option + " " + database + " " + command + state).split(" "));
                assertTrue(result.exit() <= 1, () -> command + ": " + result.err());
                reads.add(new Read(kind, command, result.err() + result.out()));
            }
        }
        return reads;
    }

    private List<String> commands(Kind kind, String trust) {
        String table = " -t " + TABLE;
        List<String> commands = new ArrayList<>(
                switch (kind) {
                    case LACKING -> List.of("find " + TABLE, "find --sum n " + TABLE, "export", "export" + table);
                    case WHOLE -> List.of("export --prefix last");
                    case CHANGES -> List.of("log");
                });
        String evidence = "evidence --output " + site.path("evidence.html") + table;
        if (!at.isEmpty()) {
            commands.addAll(
                    switch (kind) {
                        case LACKING -> List.of(evidence, evidence + " short");
                        case WHOLE -> List.of(evidence + " never", "receipt never" + table);
                        case CHANGES -> List.of(evidence + " never --to " + at);
                    });
            commands.removeIf(command -> sinceExpired && command.startsWith("receipt")); // It needs no such option.
        }
        List<String> checkable = switch (kind) {
            case LACKING -> List.of("get short", "scan", "scan --count");
            case WHOLE -> List.of("get lasting", "get never", "scan --prefix last");
            case CHANGES -> List.of("history short", "history never", "diff");
        };
        for (String mode : List.of("", " --verified" + trust, " --proved" + trust)) {
            checkable.forEach(command -> commands.add(command + table + mode));
        }
        return commands;
    }

    private record Call(Kind kind, String name, Callable<?> read) {}

    List<Read> java() throws Exception {
        List<String> said = new CopyOnWriteArrayList<>();
        List<Read> reads = new ArrayList<>();
        try (BlockDbClient client = BlockDbClient.builder(site.url(node))
                .keyList(keys, 1)
                .onWarning(said::add)
                .build()) {
            for (Call call : calls(client)) {
                said.clear();
                if (call.read().call() instanceof Iterable<?> rows) {
                    rows.forEach(row -> {});
                }
                reads.add(new Read(call.kind(), call.name(), said.toString()));
            }
        }
        return reads;
    }

    private List<Call> calls(BlockDbClient client) {
        AsOf point = at.isEmpty() ? AsOf.NOW : at.contains("T") ? AsOf.time(Instant.parse(at)) : AsOf.cut(at);
        AsOf asOf = sinceExpired ? point.withSinceExpired() : point;
        Scan all = at.isEmpty()
                ? Scan.of(TABLE)
                : point.time() == null ? Scan.of(TABLE).at(at) : Scan.of(TABLE).at(point.time());
        Scan scan = sinceExpired ? all.withSinceExpired() : all;
        Find any = at.isEmpty()
                ? Find.in(TABLE)
                : point.time() == null ? Find.in(TABLE).at(at) : Find.in(TABLE).at(point.time());
        Find find = sinceExpired ? any.withSinceExpired() : any;
        TableName table = TableName.of(TABLE);
        DiffQuery diff = DiffQuery.of(table);
        Key expired = Key.of(TABLE, "short");
        Key lasting = Key.of(TABLE, "lasting");
        return List.of(
                new Call(LACKING, "get", () -> client.get(expired, asOf)),
                new Call(LACKING, "scan", () -> client.scan(scan)),
                new Call(LACKING, "untrusted page", () -> client.scanPageUntrusted(scan, null)),
                new Call(
                        LACKING,
                        "asynchronous page",
                        () -> client.scanPageAsync(scan, null).get()),
                new Call(LACKING, "keys", () -> client.keys(scan)),
                new Call(LACKING, "count", () -> client.count(scan)),
                new Call(LACKING, "find", () -> client.find(find)),
                new Call(LACKING, "count of a search", () -> client.count(find)),
                new Call(LACKING, "groups", () -> client.groups(find.sum("n"))),
                new Call(LACKING, "verified get", () -> client.verified().get(expired, asOf)),
                new Call(LACKING, "verified scan", () -> client.verified().scan(TABLE, "", asOf)),
                new Call(
                        LACKING,
                        "proved get",
                        () -> client.proved().answer(StateQuestion.key(table, expired.bytes()), asOf)),
                new Call(
                        LACKING,
                        "proved scan",
                        () -> client.proved().answer(StateQuestion.prefix(table, new byte[0]), asOf)),
                new Call(WHOLE, "get", () -> client.get(lasting, asOf)),
                new Call(WHOLE, "verified get", () -> client.verified().get(lasting, asOf)),
                new Call(WHOLE, "scan", () -> client.scan(scan.prefix("last"))),
                new Call(CHANGES, "history", () -> client.history(expired)),
                new Call(CHANGES, "empty history", () -> client.history(Key.of(TABLE, "never"))),
                new Call(CHANGES, "verified history", () -> client.verified().history(expired)),
                new Call(CHANGES, "proved history", () -> client.proved().history(expired)),
                new Call(
                        CHANGES, "diff", () -> client.diff(null, AsOf.NOW, diff).page(null)),
                new Call(CHANGES, "verified diff", () -> client.verified().diff(null, AsOf.NOW, diff, change -> {})),
                new Call(CHANGES, "proved diff", () -> client.proved().diff(null, AsOf.NOW, diff, change -> {})),
                new Call(
                        CHANGES,
                        "activity",
                        () -> client.activity(null, AsOf.NOW, ActivityQuery.of(null, diff), null)));
    }

    /** Runs a script of the folder {@code clients}, which prints the components of a {@link Read} in each line. */
    List<Read> driver(Program program, String script) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                program.require(), "../clients/" + script, site.url(node), keys, at, Boolean.toString(sinceExpired));
        builder.environment().putAll(Map.of("PYTHONPATH", "../clients/python/src", "PYTHONDONTWRITEBYTECODE", "1"));
        Launched.Outcome outcome = Launched.run(builder);
        assertEquals(0, outcome.exit(), outcome.err());
        return outcome.out()
                .lines()
                .map(line -> line.split("\t", 3))
                .map(cells -> new Read(Kind.valueOf(cells[0]), cells[1], cells[2]))
                .toList();
    }
}
