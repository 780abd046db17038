package io.blockdb.cli.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.conformance.Driver.CallOutcome;
import io.blockdb.cli.conformance.Driver.Question;
import io.blockdb.cli.conformance.Driver.Task;
import io.blockdb.cli.conformance.Scenario.Asker;
import io.blockdb.testing.Program;
import io.blockdb.testing.Sample;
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
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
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
    private static final Pattern LIES = Pattern.compile(System.getProperty("blockdb.lies.named", ""));

    /** After this many findings, a scenario ends. */
    private static final int FINDINGS_MAX = 5;

    World world;
    LyingProxy proxy;
    private Path temp;

    abstract void start(World fresh) throws Exception;

    /** What may happen to an honest server of this kind, and must raise no alarm. */
    abstract void disturb(Driver driver) throws Exception;

    @BeforeAll
    @Timeout(600)
    void startServers(@TempDir Path directory) throws Exception {
        temp = directory;
        world = new World(directory);
        start(world);
        proxy = new LyingProxy(world.truth());
    }

    @AfterAll
    void stopServers() throws IOException {
        world.close();
        if (proxy != null) {
            proxy.close();
        }
    }

    @Test
    void commandLine() throws Exception {
        face(new CommandLineDriver(Files.createTempDirectory(temp, "state")), 4, 12);
    }

    @Test
    void javaScript() throws Exception {
        face(ProcessDriver.ofAClient(Program.NODE.require(), "../clients/js/conformance/client.js"), 4, 12);
    }

    @Test
    @Tag("full")
    void python() throws Exception {
        face(
                ProcessDriver.ofAClient(Program.PYTHON_FOR_CLIENT.require(), "../clients/python/tests/conformance.py"),
                4,
                12);
    }

    @Test
    @Tag("full")
    void console() throws Exception {
        face(
                ProcessDriver.ofTheConsole(
                        Program.PLAYWRIGHT.require(),
                        "../clients/js/conformance/console.js",
                        Program.CHROMIUM.require()),
                2,
                2);
    }

    /** The numbers are those of the lies for each scenario, in the default run and in a full one. */
    private void face(Driver verifier, int usual, int full) throws Exception {
        int count = Integer.getInteger(
                "blockdb.lies", Boolean.getBoolean("blockdb.soak") ? Integer.MAX_VALUE : Sample.size(usual, full));
        Random random = Seed.random();
        List<String> findings = new ArrayList<>();
        try (Driver driver = verifier) {
            for (Scenario scenario : Scenario.all(world)) {
                if (driver.offers(scenario)
                        && SCENARIOS.matcher(scenario.name()).find()) {
                    findings.addAll(play(driver, scenario, count, random));
                }
            }
            assertTrue(findings.isEmpty(), () -> findings.size() + " findings:\n" + String.join("\n", findings));
            if (SCENARIOS.matcher("disturbances").find()) {
                eraseDuringAScan(driver, false);
                eraseDuringAScan(driver, true);
                disturb(driver);
            }
        }
    }

    private List<String> play(Driver driver, Scenario scenario, int count, Random random) throws Exception {
        Responder server = world.serverOf(scenario.asker());
        Task task = world.prepare(proxy.url(), scenario.question(), scenario.asker());
        List<RoundTrip> recorded = proxy.answerWith(server);
        CallOutcome honest = driver.run(task);
        List<String> faults = new Judge(world, scenario, task, honest).withoutALie();
        if (!faults.isEmpty()) {
            return List.of(finding(scenario, "no lie", honest, faults));
        }
        if (count == 0) {
            return List.of();
        }
        List<Lie> all = LieGenerator.of(List.copyOf(recorded), server, world.means(task)).stream()
                .filter(lie -> LIES.matcher(lie.name()).find())
                .toList();
        List<String> findings = new ArrayList<>();
        for (Lie lie : Lie.sample(all, count, random)) {
            task = world.prepare(proxy.url(), scenario.question(), scenario.asker());
            List<RoundTrip> told = proxy.answerWith(lie.teller().get());
            CallOutcome outcome = driver.run(task);
            faults = new Judge(world, scenario, task, outcome).with(lie, told, honest);
            if (!faults.isEmpty()) {
                findings.add(finding(scenario, lie.name(), outcome, faults));
            }
            if (findings.size() == FINDINGS_MAX) {
                break;
            }
        }
        return findings;
    }

    private static String finding(Scenario scenario, String lie, CallOutcome outcome, List<String> faults) {
        return "[" + scenario.name() + "] [" + lie + "] " + outcome.brief() + ": " + String.join("; ", faults)
                + ". It says: " + outcome.message().replaceAll("\\s+", " ");
    }

    /** Asks a reader's question about {@link World#OTHER}. */
    CallOutcome ask(Driver driver, Responder server, String call, boolean proved, String key) throws Exception {
        Task task = world.prepare(
                proxy.url(), new Question(call, proved, World.OTHER, key, null, null, List.of()), Asker.READER);
        proxy.answerWith(server);
        return driver.run(task);
    }

    static boolean offers(Driver driver, String call, boolean proved) {
        return driver.offers(new Scenario(
                "", new Question(call, proved, World.OTHER, "", null, null, List.of()), Asker.READER, "", 0));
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
