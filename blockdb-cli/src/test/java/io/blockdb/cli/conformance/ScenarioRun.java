package io.blockdb.cli.conformance;

import io.blockdb.cli.conformance.Driver.CallOutcome;
import io.blockdb.cli.conformance.Driver.Task;
import io.blockdb.cli.conformance.Scenario.Asker;
import io.blockdb.testing.lies.AnswerCache;
import io.blockdb.testing.lies.Lie;
import io.blockdb.testing.lies.LieGenerator;
import io.blockdb.testing.lies.LieGenerator.Means;
import io.blockdb.testing.lies.LyingProxy;
import io.blockdb.testing.lies.OutcomeCache;
import io.blockdb.testing.lies.Responder;
import io.blockdb.testing.lies.RoundTrip;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;

/** One verifier in one scenario: first with an honest server, and then with lies that are made from its answers. */
final class ScenarioRun {
    private static final Pattern LIES = Pattern.compile(System.getProperty("blockdb.lies.named", ""));

    /** After this many findings, a scenario ends. */
    private static final int FINDINGS_MAX = 5;

    /** One of this many lies also tests what the client has cached. */
    private static final int CACHE_ODDS = 8;

    private final World world;
    private final LyingProxy proxy;
    private final Driver driver;
    private final Scenario scenario;
    private final Responder server;
    private final List<String> findings = new ArrayList<>();
    private final Map<Task, OutcomeCache<CallOutcome>> heard = new HashMap<>();
    private int calls;
    private CallOutcome honest;
    private CallOutcome last;

    ScenarioRun(World world, LyingProxy proxy, Driver driver, Scenario scenario) {
        this.world = world;
        this.proxy = proxy;
        this.driver = driver;
        this.scenario = scenario;
        this.server = cached(world.serverOf(scenario.asker()));
    }

    private Responder cached(Responder real) {
        return scenario.question().isWrite() ? real : new AnswerCache(real);
    }

    /** Tells at most {@code count} lies, and returns a line for each wrong outcome. */
    List<String> findings(int count, Random random) throws Exception {
        long began = System.nanoTime();
        Task first = task();
        List<RoundTrip> recorded = tellTheTruth(first, "no lie");
        honest = last;
        if (count == 0 || !findings.isEmpty()) {
            return findings;
        }
        Means means = world.means(first);
        means.histories().replaceAll((name, other) -> cached(other));
        List<Lie> all = LieGenerator.of(recorded, server, means).stream()
                .filter(lie -> LIES.matcher(lie.name()).find())
                .toList();
        int told = 0;
        for (Lie lie : Lie.sample(all, count, random)) {
            if (findings.size() >= FINDINGS_MAX) {
                break;
            }
            told++;
            Task task = task();
            OutcomeCache<CallOutcome> outcomes = heard.computeIfAbsent(task, unused -> new OutcomeCache<>());
            last = scenario.question().isWrite()
                    ? null
                    : outcomes.find(lie.teller().get());
            if (last != null) {
                note(lie.name(), new Judge(world, scenario, task, last).with(lie, List.of(), honest));
                continue;
            }
            List<RoundTrip> exchanges = tell(lie, task, "");
            outcomes.add(exchanges, last);
            // Without keys, the first lie may decide whom the verifier trusts.
            if (random.nextInt(CACHE_ODDS) == 0 && scenario.asker() != Asker.WITHOUT_KEYS) {
                tell(lie, task().after(last), ", a second time");
                tellTheTruth(task().after(last), "no lie, after " + lie.name());
                tell(lie, task().after(last), ", after the truth");
            }
        }
        System.out.printf(
                "[%s] %d of %d lies, %d calls, %d ms, %d findings%n",
                scenario.name(), told, all.size(), calls, (System.nanoTime() - began) / 1_000_000, findings.size());
        findings.forEach(System.out::println);
        return findings;
    }

    private Task task() throws IOException {
        return world.prepare(proxy.url(), scenario.question(), scenario.asker());
    }

    private List<RoundTrip> tellTheTruth(Task task, String name) throws Exception {
        List<RoundTrip> told = proxy.answerWith(server);
        calls++;
        last = driver.run(task);
        note(name, new Judge(world, scenario, task, last).withoutALie());
        return List.copyOf(told);
    }

    private List<RoundTrip> tell(Lie lie, Task task, String when) throws Exception {
        List<RoundTrip> told = proxy.answerWith(lie.teller().get());
        calls++;
        last = driver.run(task);
        note(lie.name() + when, new Judge(world, scenario, task, last).with(lie, told, honest));
        return List.copyOf(told);
    }

    private void note(String lie, List<String> faults) {
        if (!faults.isEmpty()) {
            findings.add("[" + scenario.name() + "] [" + lie + "] " + last.brief() + ": " + String.join("; ", faults)
                    + ". It says: " + last.message().replaceAll("\\s+", " "));
        }
    }
}
