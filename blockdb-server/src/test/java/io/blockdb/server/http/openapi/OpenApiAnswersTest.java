package io.blockdb.server.http.openapi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.Principals;
import io.blockdb.db.RefusedException;
import io.blockdb.db.duty.Duty;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.server.http.ProblemMapper;
import io.blockdb.server.http.fixtures.Description;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.TrialServer;
import io.blockdb.server.http.routes.VerifyResource;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Provokes every response in the API description from a running server, and checks that it matches. */
@Timeout(240)
@Tag("gate")
class OpenApiAnswersTest {
    @TempDir
    private Path directory;

    private final Description description;
    private final Asking asking;

    OpenApiAnswersTest() throws IOException {
        description = new Description();
        asking = new Asking(description);
    }

    private Asking.Request ask(String id) {
        return asking.request(id);
    }

    @Test
    void everyAnswerIsGivenAndIsAsItIsDescribed() throws Exception {
        damaged();
        withoutKey();
        new AskingAWitness(asking).everything(directory.resolve("witness"));
        new AskingForState(asking).tail(directory.resolve("tail"));
        try (TrialServer server = new TrialServer(directory.resolve("db"))) {
            asking.of(server.port(), null);
            writing();
            versioned();
            reading();
            listing();
            proofs();
            erasing();
            new AskingAboutRetention(asking).everything();
            new AskingForState(asking).everything();
            verifying(server);
            new AskingInTransactions(asking).everything(server);
            ask("put").body("{\"key\":\"last\",\"value\":\"\"}").expect(201);
            ask("watch").with("table", "*").with("from", 0).with("values", true).expectEvents("last");
            ask("watch").with("from", 1_000_000).expect(409);
            tablesAsPaths();
            new AskingWithEvents(asking).everything();
            Duty.Step fails = () -> {
                throw new IOException("the disk is busy");
            };
            server.duties
                    .ofServer()
                    .add(new Duty("sorting", "sorting the backup", fails))
                    .attempt();
            about();
            new AskingAboutMembers(asking).everything(server);
            new AskingForState(asking).tooMuchEvidence();
            new AskingWithBadParameters(asking, description).everything();
            bodies();
            asking.everywhere(406, request -> request.header("Accept: application/xml"));
            server.fail(new RefusedException(RefusedException.Reason.OLDER_MEMBER, List.of(), "upgrade it"), true);
            ask("setImplicitTables").expect(409);
            server.fail(new RefusedException(RefusedException.Reason.RETAINED, List.of(), "the backup is ahead"), true);
            ask("resumeErasure").expect(409);
            server.fail(null, false);
            ask("begin").with("_keys", "00000000").expect(409);
            asking.everywhere(409, request -> request);
            failures(server);
        }
        fromPages();
        new AskingInTransactions(asking).whereThereAreNone(directory.resolve("no-transactions"));
        new AskingWithShards(asking).everything(directory.resolve("shards"));
        new AskingAboutAnchors(asking).everything(directory.resolve("anchored"));
        new AskingWithABackup(asking).everything(directory.resolve("backed-up"));
        withAuthentication();
        Set<String> described = new TreeSet<>();
        for (Description.Operation operation : description.operations().values()) {
            operation.responses().keySet().forEach(status -> described.add(operation.id() + " " + status));
        }
        assertEquals(described, asking.reached());
        // This would take an index that contradicts the ledger although all checksums are valid.
        assertEquals(Set.of("Failure.encoding"), neverMet());
    }

    /** Fields in the description that no response had. */
    private Set<String> neverMet() {
        Set<String> never = new LinkedHashSet<>();
        for (Description.Operation operation : description.operations().values()) {
            operation.responses().values().stream()
                    .filter(response -> response.get("content") != null)
                    .flatMap(response -> JsonTree.object(response.get("content")).values().stream())
                    .map(media -> JsonTree.object(media).get("schema"))
                    .forEach(schema -> never.addAll(description.schemas().neverMet(operation.id(), schema)));
        }
        never.addAll(description.schemas().neverMet("Event", Asking.EVENT));
        never.removeIf(field -> field.startsWith("Move.")); // ShardReportsTest has the members for that.
        // This needs two batches in one block. VerifiedCallsTest has them.
        never.removeIf(field -> field.startsWith("WriteEvidence.start"));
        never.remove("Health.backup.locked_until"); // ContinuousBackupIT has the bucket with locks for that.
        return never;
    }

    private void writing() throws IOException {
        ask("put").with("_signatures", 1).header("Idempotency-Key: p").expect(201);
        ask("put").expect(200);
        ask("put").body("{\"key\":\"invoice-17\",\"value\":\"other\"}").expect(409);
        ask("put")
                .body("{\"key\":\"/w==\",\"value\":\"\",\"encoding\":\"base64\"}")
                .expect(201);
        ask("batch").with("_signatures", 1).header("Idempotency-Key: b").expect(201);
        ask("batch").expect(200);
        ask("batch")
                .body("{\"operations\":[{\"key\":\"new\",\"value\":\"\"},{\"key\":\"invoice-18\",\"value\":\"\"}]}")
                .expect(409);
        ask("put").with("If-None-Match", "*").expect(412);
        ask("put")
                .body("{\"key\":\"invoice-17\",\"value\":\"\",\"if_absent\":true}")
                .expect(409);
    }

    private void versioned() throws IOException {
        ask("createTable").expect(201);
        ask("createTable").expect(200);
        ask("createTable")
                .body("{\"name\":\"customers\",\"policy\":\"write-once\"}")
                .expect(409);
        ask("setImplicitTables").expect(200);
        ask("setImplicitTables").expect(200); // The switch is already so.
        ask("listTables").expect(200);
        ask("setImplicitTables").body("{}").expect(400);
        ask("setImplicitTables").body("{\"allowed\":true}").expect(200);
        ask("createTable").body("{\"name\":\"ruled\",\"require\":\"n > 0\"}").expect(201);
        ask("createIndex").expect(201);
        ask("createIndex").expect(200);
        ask("createIndex")
                .body("{\"table\":\"customers\",\"name\":\"by_city\",\"fields\":\"since\"}")
                .expect(409);
        ask("createIndex")
                .body("{\"table\":\"nowhere\",\"name\":\"by_city\",\"fields\":\"since\"}")
                .expect(404);
        ask("createIndex")
                .body("{\"table\":\"customers\",\"name\":\"by city\",\"fields\":\"since\"}")
                .expect(400);
        ask("listIndexes").expect(200);
        ask("deleteIndex").with("table", "customers").expect(200);
        ask("deleteIndex").with("table", "customers").expect(404);
        customer("customer-7", "a");
        customer("customer-7", "b\",\"ttl_seconds\":100000,\"table\":\"customers");
        ask("delete")
                .with("table", "customers")
                .with("If-Match", "W/\"" + "0".repeat(64) + ":1\"")
                .expect(412);
        ask("delete").with("table", "customers").with("Idempotency-Key", "one").expect(200);
        ask("delete").with("table", "customers").expect(404);
        customer("customer-8", "a");
        ask("delete")
                .with("table", "customers")
                .with("key", "customer-8")
                .with("Idempotency-Key", "one")
                .expect(409);
        ask("batch")
                .body("{\"table\":\"customers\",\"operations\":[{\"type\":\"delete\",\"key\":\"none\"}]}")
                .expect(404);
        customer("customer-7", "c\",\"ttl_seconds\":100000,\"table\":\"customers");
    }

    /** Writes a customer. The value may be followed by further fields, which must then include the table. */
    private void customer(String key, String value) throws IOException {
        String table = value.contains("\"table\"") ? "" : "\"table\":\"customers\",";
        ask("put")
                .body("{" + table + "\"key\":\"" + key + "\",\"value\":\"" + value + "\"}")
                .expect(201);
    }

    private void reading() throws IOException {
        Answer get = ask("get").with("receipt", true).expect(200);
        ask("get")
                .with("receipt", true)
                .with("If-None-Match", get.header("ETag"))
                .expect(304);
        assertEquals("paid 120 EUR", ask("get").with("raw", true).expect(200).body());
        ask("get").with("key", "customer-7").with("table", "customers").expect(200);
        ask("get").with("key", "nowhere").expect(404);
        for (String id : List.of("get", "history", "scan", "find", "diff")) {
            ask(id).with("table", "_credentials").expect(403);
        }
        ask("get").with("at", 0).expect(404);
        ask("get").with("at", "2001-01-01T00:00:00Z").expect(404);
        ask("get").with("at", "2001-02-30T00:00:00Z").expect(400);
        ask("history").with("key", "customer-7").with("table", "customers").expect(200);
        Answer page = ask("history")
                .with("key", "customer-7")
                .with("table", "customers")
                .with("limit", 1)
                .expect(200);
        ask("history")
                .with("key", "customer-7")
                .with("table", "customers")
                .with("cursor", page.field("cursor"))
                .expect(200);
        ask("history").with("key", "nowhere").expect(404);
    }

    private void listing() throws IOException {
        Answer page = ask("scan").with("prefix", "invoice").with("limit", 1).expect(200);
        String next = page.field("cursor");
        ask("scan").with("prefix", "invoice").with("cursor", next).expect(200);
        ask("scan").with("from", "a").with("to", "z").expect(200);
        ask("scan").with("table", "customers").expect(200);
        ask("scan").with("keys_only", true).expect(200);
        ask("scan").with("keys_only", true).with("_receipts", "true").expect(200);
        ask("scan").with("count", true).expect(200);
        Answer found = ask("find").with("where", "").with("limit", 1).expect(200);
        ask("find").with("where", "").with("cursor", found.field("cursor")).expect(200);
        ask("find").with("count", true).expect(200);
        ask("find").with("order", "").with("sum", "total").expect(200);
        ask("find").with("where", "").with("fields", "total").expect(200);
        ask("find").with("fields", "total").with("sum", "total").expect(400);
        ask("find").with("where", "total").expect(400);
        ask("find").with("scan_limit", 1).expect(413);
        Answer changed = ask("diff").with("limit", 1).expect(200);
        ask("diff").with("cursor", changed.field("cursor")).expect(200);
        ask("diff").with("cursor", changed.field("cursor")).with("count", true).expect(400);
        ask("diff").with("cursor", found.field("cursor")).expect(400);
        ask("diff").with("table", "customers").with("from", 1).expect(200);
        ask("diff").with("sum", "total").expect(200);
        ask("diff").with("kind", "moved").expect(400);
        ask("diff").with("from", 2).with("to", 1).expect(400);
        ask("diff").with("from", 1_000_000).expect(404);
        ask("listTables").with("sizes", true).expect(200);
        ask("scan").with("encoding", "base64").expect(200);
        ask("listTables").expect(200);
    }

    private void proofs() throws IOException {
        ask("receipt").expect(200);
        ask("receipt").with("key", "nowhere").expect(404);
        ask("receiptBySequence").expect(200);
        ask("checkpoint").expect(200);
        ask("checkpoint").with("at_least", 1_000_000).expect(404);
        ask("consistency").expect(200);
        ask("keys").expect(200);
        String retired = ask("rotateKey").expect(200).body().replaceFirst("(?s).*\"retired\":[^+]*\\+(\\w+).*", "$1");
        ask("reportStolenKey").body("{\"key_id\":\"" + retired + "\"}").expect(200);
        ask("keys").header("Accept: application/json").expect(200);
        ask("moment").with("at", 1_000_000).expect(404);
        ask("moment").with("at", Instant.now()).expect(200);
        ask("written").expect(200);
        ask("written").body("{\"request_id\":\"one\",\"ledger\":\"00\"}").expect(404);
        ask("recentWrites").expect(200);
        ask("batchOfEntry").expect(200);
        ask("batchOfEntry").with("sequence", 1_000_000).expect(404);
        ask("blocks").expect(200);
        ask("blocks").with("limit", 1).expect(200);
        ask("block").with("values", true).expect(200);
        ask("block").with("height", 1_000_000).expect(404);
    }

    private void erasing() throws IOException {
        Answer erased = ask("erase").expect(200);
        ask("erase").expect(200);
        ask("erase").body("{\"key\":\"nowhere\",\"reason\":\"\"}").expect(404);
        ask("erase").body("{\"key\":\"invoice-17\",\"reason\":\"\"}").expect(409);
        new AskingAboutErasures(asking).everything();
        ask("diff").with("table", "customers").expect(200);
        ask("activity").with("table", "_credentials").expect(400);
        ask("activity").with("from", 1_000_000).expect(404);
        ask("get").with("key", "customer-7").with("table", "customers").expect(410);
        ask("history").with("key", "customer-7").with("table", "customers").expect(200);
        ask("scan").with("table", "customers").expect(200);
        Answer receipt = ask("receiptBySequence")
                .with("sequence", erased.field("erased_sequence"))
                .expect(200);
        ask("block")
                .with("height", receipt.field("height"))
                .with("values", true)
                .expect(200);
    }

    private void verifying(TrialServer server) throws Exception {
        ask("verify").expect(200);
        CompletableFuture<Answer> first;
        try (TrialServer.Hold held = server.holdNext(VerifyResource.class)) {
            first = CompletableFuture.supplyAsync(() -> {
                try {
                    return ask("verify").expect(200);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            held.reached().await();
            ask("verify").expect(409);
        }
        first.get();
    }

    /** Tests a value that was changed on disk. */
    private void damaged() throws IOException {
        Path path = directory.resolve("damaged");
        try (TrialServer server = new TrialServer(path)) {
            asking.of(server.port(), null);
            ask("put").expect(201);
            byte[] value = "paid 120 EUR".getBytes(StandardCharsets.ISO_8859_1);
            try (Stream<Path> files = Files.list(path.resolve("ledger"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    overwrite(file, value);
                }
            }
            Answer damaged = ask("verify").expect(200);
            assertEquals("false", damaged.field("blockchain_valid"), damaged::toString);
        }
    }

    /** Changes the first byte of a byte sequence in a file. */
    private static void overwrite(Path file, byte[] bytes) throws IOException {
        int at = Files.readString(file, StandardCharsets.ISO_8859_1)
                .indexOf(new String(bytes, StandardCharsets.ISO_8859_1));
        if (at >= 0) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.write(ByteBuffer.wrap(new byte[] {'P'}), at);
            }
        }
    }

    private void tablesAsPaths() throws IOException {
        ask("putIntoTable").with("table", "people").expect(200);
        ask("putIntoTable").with("table", "default").expect(200);
        ask("putIntoTable").with("table", "default").expect(200);
        ask("putIntoTable").with("table", "default").body("{\"value\":\"\"}").expect(409);
        for (String id : List.of("getFromTable", "tableStore", "tableKeys", "tableValues")) {
            ask(id).with("table", "people").expect(200);
            ask(id).with("table", "_credentials").expect(403);
        }
        ask("subscribe")
                .with("table", "people")
                .with("Last-Event-ID", "0".repeat(32) + "-1-" + "0".repeat(16))
                .expect(409);
        String ledger = ask("listTables").expect(200).field("ledger_id");
        ask("subscribe")
                .with("table", "people")
                .with("Last-Event-ID", ledger + "-0-" + "0".repeat(16))
                .expectEvents("ada");
        ask("getFromTable").with("key", "customer-7").expect(410);
        ask("deleteFromTable")
                .with("table", "people")
                .with("Idempotency-Key", "two")
                .expect(200);
        ask("deleteFromTable").with("table", "people").expect(404);
        ask("putIntoTable").with("table", "people").with("key", "bob").expect(200);
        ask("deleteFromTable")
                .with("table", "people")
                .with("key", "bob")
                .with("Idempotency-Key", "two")
                .expect(409);
    }

    private void about() throws IOException {
        for (String id : "health live ready readable stats metrics clusterStatus clusterBalance".split(" ", -1)) {
            ask(id).expect(200);
        }
        ask("metrics").header("Accept: application/json").expect(200);
        ask("duties").expect(200);
        ask("clusterHealth").expect(200);
        ask("start").expect(200);
        ask("start").header("Accept: text/html").expect(303);
        for (String id :
                List.of("openapi", "docs", "consolePage", "ledgerPage", "checkPage", "docsFile", "consoleFile")) {
            Answer answer = ask(id).expect(200);
            ask(id).with("If-None-Match", answer.header("ETag")).expect(304);
        }
        ask("docsFile").with("file", "docs.js").expect(200);
        ask("docsFile").with("file", "icon.svg").expect(200);
        ask("docsFile").with("file", "none").expect(404);
        ask("consoleFile").with("file", "none").expect(404);
    }

    /** Checks that bodies accept exactly the fields in the description. */
    private void bodies() throws IOException {
        for (Description.Operation operation : description.operations().values()) {
            if (operation.body() == null
                    || asking.reached().contains(operation.id() + " 415")
                    || !operation.responses().containsKey(400)
                    || !isLookedAt(operation)) {
                continue;
            }
            Answer answer = ask(operation.id()).body("{\"no-such-field\":1}").expect(400);
            if (operation.example() instanceof Map) {
                assertEquals(names(operation.body()), known(answer), operation.id());
            }
            ask(operation.id()).header("Content-Type: text/xml").expect(415);
            ask(operation.id()).expectTooLarge();
        }
        Answer answer =
                ask("batch").body("{\"operations\":[{\"no-such-field\":1}]}").expect(400);
        assertEquals(names(Map.of("$ref", "#/components/schemas/Operation")), known(answer));
    }

    /**
     * Whether the operation can succeed on this server. Without authentication, it does not change principals, and it
     * has no directory for backups.
     */
    private boolean isLookedAt(Description.Operation operation) {
        return asking.authenticated()
                || !(operation.path().startsWith("/api/v1/auth/")
                        || operation.id().equals("backup"));
    }

    private Set<String> names(@Nullable Object schema) {
        return new TreeSet<>(
                JsonTree.object(description.schemas().resolved(schema).get("properties"))
                        .keySet());
    }

    private static Set<String> known(Answer answer) {
        String message = answer.field("message");
        int at = message.indexOf("known fields are ");
        assertTrue(at > 0, answer::toString);
        return new TreeSet<>(
                List.of(message.substring(at + "known fields are ".length()).split(", ")));
    }

    private void failures(TrialServer server) throws Exception {
        broken(server);
        IOException cause = new IOException("the disk did not answer");
        server.fail(new OutcomeUnknownException("the sync failed", cause), true);
        asking.everywhere(504, request -> request);
        server.fail(new DiskFullException("/var/lib/blockdb", 1, 2, 3), true);
        asking.everywhere(507, request -> request);
        server.fail(null, false);
    }

    private void broken(TrialServer server) throws IOException {
        server.fail(new UnavailableException("the database is being opened"), false);
        asking.everywhere(503, this::isLookedAt, request -> asJson(request));
        Logger log = (Logger) LoggerFactory.getLogger(ProblemMapper.class);
        log.setLevel(Level.OFF);
        server.fail(new IllegalStateException("a mistake that a test makes"), false);
        asking.everywhere(500, this::isLookedAt, request -> asJson(request));
        log.setLevel(null);
        server.fail(null, false);
    }

    /** The text form of the metrics is available whatever the state of the database is. */
    private static Asking.Request asJson(Asking.Request request) {
        return request.operation().id().equals("metrics") ? request.header("Accept: application/json") : request;
    }

    /** Tests operations that need a signature after the private key was deleted. */
    private void withoutKey() throws IOException {
        Path path = directory.resolve("without-key");
        try (TrialServer server = new TrialServer(path)) {
            asking.of(server.port(), null);
            ask("put").expect(201);
        }
        try (Stream<Path> keys = Files.list(path.resolve("keys"))) {
            for (Path key :
                    keys.filter(file -> file.toString().endsWith(".pem")).toList()) {
                Files.delete(key);
            }
        }
        try (TrialServer server = new TrialServer(path)) {
            asking.of(server.port(), null);
            Answer put = ask("put").body("{\"key\":\"later\",\"value\":\"\"}").expect(201);
            ask("get").with("key", "later").with("receipt", true).expect(409);
            ask("receipt").with("key", "later").expect(409);
            AskingForState.withoutKey(asking);
            ask("receiptBySequence")
                    .with("sequence", put.field("sequence_number"))
                    .expect(409);
            long blocks = Long.parseLong(put.field("height")) + 1;
            ask("checkpoint").with("at_least", blocks).expect(409);
            ask("consistency").with("from", blocks).expect(409);
            ask("rotateKey").expect(409);
            new AskingInTransactions(asking).withoutKey();
        }
    }

    /** Tests a page of another origin while no other origins are allowed. */
    private void fromPages() throws IOException {
        try (TrialServer server = new TrialServer(directory.resolve("pages"), Map.of("server.enable_cors", "false"))) {
            asking.of(server.port(), null);
            ask("logout").header("Origin: https://elsewhere.example").expect(403);
            ask("written").header("Origin: https://elsewhere.example").expect(403);
        }
    }

    /** Tests a server that requires authentication. */
    private void withAuthentication() throws Exception {
        Path path = directory.resolve("closed");
        String admin;
        String nothing;
        String reader;
        String ada;
        try (BlockDb db = BlockDb.open(path, Options.defaults())) {
            Principals principals = db.principals();
            admin = bearer(principals, principals.add("root", List.of(Grant.of(Role.ADMIN)), ""));
            nothing = bearer(principals, principals.add("nobody", List.of(), ""));
            Grant oneTable = Grant.of(Role.READER, TableName.of("unused"));
            reader = bearer(principals, principals.add("reader", List.of(oneTable), ""));
            ada = principals
                    .add("ada", List.of(), "correct horse".toCharArray(), 1000, "")
                    .id();
        }
        Map<String, String> settings = Map.of(
                "auth.enabled",
                "true",
                "auth.oidc.issuer",
                "http://127.0.0.1:" + Ports.reserve(),
                "auth.oidc.audience",
                "urn:blockdb",
                "database.backup_dir",
                directory.resolve("backups").toString(),
                "auth.password_rounds",
                "100000",
                "auth.lockout_failures",
                "1",
                "auth.lockout_time",
                "10m");
        try (TrialServer server = new TrialServer(path, settings)) {
            asking.of(server.port(), admin);
            new AskingAboutAccounts(asking).people(ada);
            ask("backup").expect(200);
            ask("put").expect(201);
            ask("watch").with("from", 0).expectEvents("invoice-17");
            new AskingAboutAccounts(asking).tokens();
            new AskingInTransactions(asking).authors();
            new AskingInTransactions(asking).surplusBodies();
            new AskingAboutChanges(asking).everything();
            asking.of(server.port(), reader);
            ask("moment").with("table", "unused").with("at", Instant.now()).expect(200);
            asking.of(server.port(), admin);
            bodies();
            asking.everywhere(400, request -> request.with("role", "king"));
            asking.everywhere(404, request -> request);
            asking.everywhere(406, request -> request.header("Accept: application/xml"));
            broken(server);
            new AskingInTransactions(asking).changeToStranger(server, nothing);
            asking.everywhere(403, request -> request);
            asking.of(server.port(), null);
            asking.everywhere(401, request -> request);
            // Together with the login that just failed, this many failures lock out their source.
            for (int i = 0; i < 3; i++) {
                ask("whoami").header("Authorization: Bearer bdb_guess").expect(401);
            }
            asking.everywhere(429, request -> request.header("Authorization: Bearer bdb_guess"));
        }
    }

    private static String bearer(Principals principals, Principal principal) throws IOException {
        return "Authorization: Bearer "
                + principals
                        .createToken(principal.id(), "of a test", 0, "")
                        .text()
                        .reveal();
    }
}
