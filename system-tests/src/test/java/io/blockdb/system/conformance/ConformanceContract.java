package io.blockdb.system.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.system.conformance.Driver.CallOutcome;
import io.blockdb.system.conformance.Driver.Question;
import io.blockdb.system.conformance.Driver.Task;
import io.blockdb.system.conformance.Scenario.Asker;
import io.blockdb.testing.Program;
import io.blockdb.testing.Seed;
import io.blockdb.testing.lies.Lie;
import io.blockdb.testing.lies.LieGenerator;
import io.blockdb.testing.lies.LyingProxy;
import io.blockdb.testing.lies.Responder;
import io.blockdb.testing.lies.RoundTrip;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each verifier gets each scenario, first from an honest server, and then with lies that are made from its answers. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ConformanceContract {
    private static final Pattern SCENARIOS = Pattern.compile(System.getProperty("blockdb.lies.scenario", ""));

    World world;
    LyingProxy proxy;
    private Path temp;
    private SignatureCache signatures;

    abstract void start(World fresh) throws Exception;

    /** What may happen to an honest server of this kind, and must raise no alarm. */
    abstract void disturb(Driver driver) throws Exception;

    @BeforeAll
    @Timeout(600)
    void startServers(@TempDir Path directory) throws Exception {
        temp = directory;
        signatures = new SignatureCache();
        world = new World(directory);
        start(world);
        proxy = new LyingProxy(world.truth());
    }

    @AfterAll
    void stopServers() throws IOException {
        signatures.close();
        world.close();
        if (proxy != null) {
            proxy.close();
        }
    }

    @Test
    void java() throws Exception {
        face(new JavaDriver(), 15);
    }

    @Test
    @Tag("full")
    void commandLine() throws Exception {
        face(new CommandLineDriver(Files.createTempDirectory(temp, "state")), 8);
    }

    @Test
    @Tag("full")
    void javaScript() throws Exception {
        face(ProcessDriver.ofAClient(Program.NODE.require(), "../clients/js/conformance/client.js"), 15);
    }

    @Test
    @Tag("full")
    void python() throws Exception {
        face(
                ProcessDriver.ofAClient(Program.PYTHON_FOR_CLIENT.require(), "../clients/python/tests/conformance.py"),
                15);
    }

    @Test
    @Tag("full")
    void console() throws Exception {
        face(
                ProcessDriver.ofTheConsole(
                        Program.PLAYWRIGHT.require(),
                        "../clients/js/conformance/console.js",
                        Program.CHROMIUM.require()),
                Scenario.all(world).stream().map(one -> one.sinceExpired(world)).toList(),
                6);
    }

    /**
     * How many lies a scenario gets. To make its lies costs as much as to tell several, so a sample gives several to some
     * scenarios, and none to the others.
     */
    private int lies(int sample, Random random) {
        int sampled = random.nextInt(world.hasShards() ? 6 : 3) == 0 ? sample : 0;
        return allOr(sampled);
    }

    private static int allOr(int sample) {
        return Integer.getInteger("blockdb.lies", Boolean.getBoolean("blockdb.soak") ? Integer.MAX_VALUE : sample);
    }

    private void face(Driver verifier, int sample) throws Exception {
        face(verifier, Scenario.all(world), sample);
    }

    private void face(Driver verifier, List<Scenario> scenarios, int sample) throws Exception {
        Random random = Seed.random();
        List<String> findings = new ArrayList<>();
        Set<List<Object>> classes = Integer.getInteger("blockdb.lies") == null ? new HashSet<>() : null;
        try (Driver driver = verifier) {
            for (Scenario scenario : scenarios) {
                if (driver.offers(scenario)
                        && SCENARIOS.matcher(scenario.name()).find()) {
                    findings.addAll(new ScenarioRun(world, proxy, driver, scenario)
                            .findings(lies(sample, random), classes, random));
                }
            }
            assertTrue(findings.isEmpty(), () -> findings.size() + " findings:\n" + String.join("\n", findings));
            if (SCENARIOS.matcher("own writes").find()) {
                for (String call : List.of("get", "scan", "history")) {
                    readOwnWrite(driver, call, false);
                    readOwnWrite(driver, call, true);
                }
            }
            if (SCENARIOS.matcher("disturbances").find()) {
                eraseDuringAScan(driver, false);
                eraseDuringAScan(driver, true);
                disturb(driver);
            }
        }
    }

    /** Asks a reader's question about {@link World#OTHER}. */
    CallOutcome ask(Driver driver, Responder server, String call, boolean proved, String key) throws Exception {
        Task task = world.prepare(proxy.url(), Question.read(call, proved, World.OTHER, key, null), Asker.READER);
        proxy.answerWith(server);
        return driver.run(task);
    }

    static boolean offers(Driver driver, String call, boolean proved) {
        return driver.offers(new Scenario("", Question.read(call, proved, World.OTHER, "", null), Asker.READER, "", 0));
    }

    /** A client puts a value and reads it. The liar has the answers of an earlier run, whose value was another one. */
    private void readOwnWrite(Driver driver, String call, boolean proved) throws Exception {
        String key = UUID.randomUUID() + "-own";
        Function<String, Question> writing = value -> new Question(
                call, proved, World.OTHER, key, null, null, null, List.of(new Driver.Write(key, value, 0)));
        if (!driver.offers(new Scenario("", writing.apply("old"), Asker.ADMIN, "", 0))) {
            return;
        }
        Responder server = world.serverOf(Asker.ADMIN);
        List<RoundTrip> earlier = proxy.answerWith(server);
        CallOutcome honest = driver.run(world.prepare(proxy.url(), writing.apply("old"), Asker.ADMIN));
        assertEquals(key + "=old", honest.brief(), honest::message);
        List<Lie> lies = LieGenerator.fromThePast(earlier, server);
        for (Lie lie : lies.subList(0, Math.min(lies.size(), Math.max(1, allOr(1))))) {
            proxy.answerWith(lie.teller().get());
            CallOutcome outcome = driver.run(world.prepare(proxy.url(), writing.apply("new"), Asker.ADMIN));
            // Without a proof of state, the server may name an older revision, but not under an older checkpoint.
            boolean isOld =
                    outcome.end() == Driver.End.ANSWER && !outcome.brief().endsWith("=new");
            assertTrue(
                    outcome.end() != Driver.End.CRASH && !(isOld && (proved || blocks(outcome) <= blocks(honest))),
                    () -> "[own writes, " + (proved ? "proved " : "verified ") + call + "] [" + lie.name() + "] "
                            + outcome);
        }
    }

    private static long blocks(CallOutcome outcome) {
        return outcome.checkpoints().stream()
                .mapToLong(note -> Long.parseLong(note.split("\n", -1)[1]))
                .sum();
    }

    /** The erasure comes after the first answer, then after the second, and so on. */
    private void eraseDuringAScan(Driver driver, boolean proved) throws Exception {
        for (int answers = 1; offers(driver, "scan", proved); answers++) {
            String prefix = UUID.randomUUID() + "/";
            world.truth().put(World.OTHER, Map.of(prefix + "a", "{\"amount\":1}", prefix + "b", "{\"amount\":2}"));
            AtomicInteger left = new AtomicInteger(answers);
            Responder erasing = request -> {
                RoundTrip.Reply reply = world.serverOf(Asker.READER).answer(request);
                if (left.decrementAndGet() == 0) {
                    world.truth().erase(World.OTHER, prefix + "b");
                }
                return reply;
            };
            CallOutcome outcome = ask(driver, erasing, "scan", proved, prefix);
            List<String> rows = outcome.rows().stream()
                    .map(row -> row.brief().replace(prefix, "").replace("erased", "2"))
                    .sorted()
                    .toList();
            assertEquals(Driver.End.ANSWER, outcome.end(), outcome::message);
            assertEquals(List.of("a=1", "b=2"), rows, "with an erasure after answer " + answers);
            if (left.get() > 0) {
                return;
            }
        }
    }
}
