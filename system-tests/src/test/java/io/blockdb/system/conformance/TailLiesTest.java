package io.blockdb.system.conformance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.proof.evidence.TailedProof;
import io.blockdb.proof.evidence.TailedProof.Tail;
import io.blockdb.system.conformance.Driver.CallOutcome;
import io.blockdb.system.conformance.Driver.Question;
import io.blockdb.system.conformance.Driver.Task;
import io.blockdb.system.conformance.Scenario.Asker;
import io.blockdb.testing.Program;
import io.blockdb.testing.Seed;
import io.blockdb.testing.lies.LyingProxy;
import io.blockdb.testing.lies.Responder;
import io.blockdb.testing.lies.RoundTrip;
import io.blockdb.testing.lies.RoundTrip.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lies about the tail of a proved get. The root of {@link World#ACCOUNTS} has the early writes, and the late ones are its tail.
 * The liar has the key, but signs only counts that are true, because a client cannot notice a false one.
 */
@Tag("gate")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TailLiesTest {
    private static final String CHANGED = "acme/2";
    private static final String DELETED = "acme/4";

    private Path temp;
    private World world;
    private LyingProxy proxy;
    private Responder honest;
    private SigningKey key;

    @BeforeAll
    @Timeout(600)
    void start(@TempDir Path directory) throws Exception {
        temp = directory;
        world = new World(directory, Map.of("database.checkpoint_interval", "0"));
        world.startAlone();
        honest = world.serverOf(Asker.BESIDE_A_WRITER);
        proxy = new LyingProxy(honest);
        String id = VerifierKey.parse(world.keys().get(1)).keyId();
        key = SigningKey.parsePem(Files.readString(directory.resolve("true/keys/" + id + ".pem")));
    }

    @AfterAll
    void stop() throws IOException {
        world.close();
        if (proxy != null) {
            proxy.close();
        }
    }

    @Test
    void java() throws Exception {
        face(new JavaDriver(), true);
    }

    @Test
    void commandLine() throws Exception {
        face(new CommandLineDriver(Files.createTempDirectory(temp, "state"), false), false);
    }

    @Test
    void javaScript() throws Exception {
        face(ProcessDriver.ofAClient(Program.NODE.require(), "../clients/js/conformance/client.js"), true);
    }

    @Test
    void python() throws Exception {
        face(
                ProcessDriver.ofAClient(Program.PYTHON_FOR_CLIENT.require(), "../clients/python/tests/conformance.py"),
                true);
    }

    private void face(Driver verifier, boolean keepsTails) throws Exception {
        try (Driver driver = verifier) {
            aboutTheEntries(driver);
            aboutTheCount(driver);
            if (keepsTails) {
                aboutWhatTheClientKnows(driver);
            }
            Random random = Seed.random();
            int lies = Integer.getInteger("blockdb.lies", Boolean.getBoolean("blockdb.soak") ? Integer.MAX_VALUE : 4);
            for (Scenario scenario : Scenario.withATail()) {
                assertEquals(List.of(), new ScenarioRun(world, proxy, driver, scenario).findings(lies, null, random));
            }
        }
    }

    private void aboutTheEntries(Driver driver) throws Exception {
        Tail tail = tail(CHANGED);
        List<Receipt> others = without(tail, CHANGED);
        refused(driver, CHANGED, with(tail, others), "the signers count 4 entries since the root, the tail has 3");
        refused(driver, DELETED, with(tail, without(tail(DELETED), DELETED)), "the tail has 3");
        refused(driver, CHANGED, with(tail, others, others.get(0)), "doubled or out of order");
        Receipt foreign = receipt("later%2F3?table=" + World.OTHER);
        refused(driver, CHANGED, with(tail, others, foreign), "is not among those that are counted");
        Receipt early = receipt("acme%2F1?table=" + World.ACCOUNTS);
        refused(driver, CHANGED, with(tail, others, early), "is not among those that are counted");
        refused(driver, CHANGED, with(tail, others, tail.receipts().get(0).withheld()), "withh");
        List<Receipt> plain = new ArrayList<>(others);
        plain.add(0, receipt("acme%2F2?table=" + World.ACCOUNTS));
        refused(driver, CHANGED, new Tail(tail.count(), tail.rootPath(), null, plain), "another checkpoint");
    }

    private void aboutTheCount(Driver driver) throws Exception {
        Tail tail = tail(CHANGED);
        Checkpoint tree = Checkpoint.parse(tail.count());
        EntryCount count = EntryCount.in(tree);
        Hash table = count.table();
        long afterChange = tail.receipts().get(0).height() + 1;
        EntryCount late = new EntryCount(table, afterChange, count.end(), 3);
        Tail rest = with(tail, without(tail, CHANGED));
        refused(driver, CHANGED, rest.signedAs(signed(late, tree, key)), "the count covers");
        EntryCount early =
                new EntryCount(table, count.start(), tail.receipts().get(3).height(), 3);
        Tail first = with(tail, without(tail(DELETED), DELETED));
        refused(driver, DELETED, first.signedAs(signed(early, tree, key)), "the count covers");

        Tail empty = with(tail, List.of());
        EntryCount idle = new EntryCount(EntryCount.hashOf(TableName.of("idle")), count.start(), count.end(), 0);
        refused(driver, CHANGED, empty.signedAs(signed(idle, tree, key)), "has no count of table");
        EntryCount none = new EntryCount(table, count.start(), count.end(), 0);
        SigningKey stranger = SigningKey.of(new byte[SigningKey.SEED_LENGTH]);
        refused(driver, CHANGED, empty.signedAs(signed(none, tree, stranger)), "Signed by another key");
        Checkpoint fork = Checkpoint.sign(tree.origin(), tree.treeSize(), Hash.of(new byte[32]), List.of(key));
        refused(driver, CHANGED, empty.signedAs(signed(none, fork, key)), "does not continue the checkpoint");

        // All of this was true before the checkpoint that the client remembers.
        StateProof past = StateProof.parse(world.olderBackup().bytes(path(CHANGED)));
        Checkpoint then = Checkpoint.parse(past.receipt().checkpoint());
        EntryCount nothing = new EntryCount(table, StateConfirmation.of(then).blocks(), then.treeSize(), 0);
        Tail old = new Tail(signed(nothing, then, key), List.of(), null, List.of());
        refused(driver, task(CHANGED), new TailedProof(past, old), "too old|out of date|older");
    }

    private void aboutWhatTheClientKnows(Driver driver) throws Exception {
        Tail tail = tail(CHANGED);
        Tail hiding = new Tail(tail.count(), tail.rootPath(), List.of(), List.of());
        refused(driver, task(CHANGED), new TailedProof(page(CHANGED), hiding), "checked before");
        refused(driver, knowing(driver), new TailedProof(page(CHANGED), hiding), "lacks the receipt of the key's");
        Tail unconnected = new Tail(tail.count(), tail.rootPath(), List.of(Hash.of(new byte[32])), tail.receipts());
        refused(driver, knowing(driver), new TailedProof(page(CHANGED), unconnected), "checked before");

        Task again = knowing(driver);
        List<RoundTrip> told = proxy.answerWith(honest);
        assertEquals("acme/2=700", driver.run(again).brief());
        assertEquals(1, told.size(), told::toString);
        Tail sent = TailedProof.parse(told.get(0).reply().body().getBytes(ISO_8859_1))
                .tail();
        assertEquals(1, sent.receipts().size(), "the client fetches only what it lacks");
    }

    /** A task for a client that has checked the true tail. */
    private Task knowing(Driver driver) throws Exception {
        Task task = task(CHANGED);
        proxy.answerWith(honest);
        CallOutcome outcome = driver.run(task);
        assertEquals("acme/2=700", outcome.brief(), outcome::message);
        return task.after(outcome);
    }

    private Task task(String asked) throws IOException {
        return world.prepare(proxy.url(), Question.read("get", true, World.ACCOUNTS, asked, null), Asker.READER);
    }

    private void refused(Driver driver, String asked, Tail lie, String reason) throws Exception {
        refused(driver, task(asked), new TailedProof(page(asked), lie), reason);
    }

    private void refused(Driver driver, Task task, TailedProof lie, String reason) throws Exception {
        String body = new String(lie.toJson().getBytes(UTF_8), ISO_8859_1);
        proxy.answerWith(request -> {
            Reply reply = honest.answer(request);
            return request.target().contains("/state/key") ? new Reply(200, reply.headers(), body) : reply;
        });
        CallOutcome outcome = driver.run(task);
        assertEquals(Driver.End.ALARM, outcome.end(), () -> reason + ": " + outcome);
        assertTrue(outcome.message().replaceAll("\\s+", " ").matches(".*(" + reason + ").*"), outcome::message);
    }

    private static String path(String asked) {
        return "state/key/" + asked.replace("/", "%2F") + "?table=" + World.ACCOUNTS;
    }

    private TailedProof ask(String path) throws IOException, MalformedException {
        Reply reply = honest.answer(
                new RoundTrip.Request("GET", "/api/v1/" + path, world.truth().asAdmin(), ""));
        return TailedProof.parse(reply.body().getBytes(ISO_8859_1));
    }

    private Tail tail(String asked) throws IOException, MalformedException {
        return ask(path(asked) + "&_tail=0.0").tail();
    }

    /** The page under the root, with the outdated value. */
    private StateProof page(String asked) throws IOException, MalformedException {
        return ask(path(asked)).page();
    }

    private Receipt receipt(String path) throws IOException, MalformedException {
        return Receipt.parse(world.truth().bytes("receipt/" + path));
    }

    private static List<Receipt> without(Tail tail, String left) {
        return tail.receipts().stream()
                .filter(receipt -> !new String(receipt.key(), UTF_8).equals(left))
                .toList();
    }

    private static Tail with(Tail tail, List<Receipt> receipts, Receipt... more) {
        List<Receipt> all = Stream.concat(receipts.stream(), Stream.of(more))
                .sorted(Comparator.comparingLong(Receipt::sequence))
                .toList();
        return new Tail(tail.count(), tail.rootPath(), null, all).signedAs(tail.count());
    }

    private static String signed(EntryCount count, Checkpoint tree, SigningKey by) throws IOException {
        return count.sign(tree, by.verifierKey(tree.origin()), by).note();
    }
}
