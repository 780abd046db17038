package io.blockdb.system.conformance;

import io.blockdb.system.conformance.Driver.CallOutcome;
import io.blockdb.system.conformance.Driver.Question;
import io.blockdb.system.conformance.Driver.Task;
import io.blockdb.system.conformance.Scenario.Asker;
import io.blockdb.testing.lies.Lie;
import io.blockdb.testing.lies.LieGenerator;
import io.blockdb.testing.lies.LieGenerator.Means;
import io.blockdb.testing.lies.LyingProxy;
import io.blockdb.testing.lies.OutcomeCache;
import io.blockdb.testing.lies.Responder;
import io.blockdb.testing.lies.RoundTrip;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;

/** One verifier in one scenario: first with an honest server, and then with lies that are made from its answers. */
final class ScenarioRun {
    private static final Pattern LIES = Pattern.compile(System.getProperty("blockdb.lies.named", ""));

    /** These are few, and what they achieve depends on the scenario. So each of them is a class of its own. */
    private static final Set<Lie.Kind> ALWAYS =
            Set.of(Lie.Kind.IMPOSTOR, Lie.Kind.MIXED, Lie.Kind.OMISSION, Lie.Kind.HISTORY);

    private static final Set<Lie.Kind> EDITS = Set.of(Lie.Kind.FIELD, Lie.Kind.ROW, Lie.Kind.QUESTION);

    /** After this many findings, a scenario ends. */
    private static final int FINDINGS_MAX = 5;

    /** One of this many lies also tests what the client has cached. */
    private static final int CACHE_ODDS = 8;

    private final World world;
    private final LyingProxy proxy;
    private final Driver driver;
    private final Scenario scenario;
    private final List<String> findings = new ArrayList<>();
    private final Map<Task, OutcomeCache<CallOutcome>> heard = new HashMap<>();
    private Responder server;
    private int calls;
    private CallOutcome honest;
    private CallOutcome last;

    ScenarioRun(World world, LyingProxy proxy, Driver driver, Scenario scenario) {
        this.world = world;
        this.proxy = proxy;
        this.driver = driver;
        this.scenario = scenario;
        this.server = world.serverOf(scenario.asker());
    }

    /**
     * Tells at most {@code count} lies, and returns a line for each wrong outcome.
     *
     * @param classes those that the verifier has heard, and need not hear again; null if it shall
     */
    List<String> findings(int count, Set<List<Object>> classes, Random random) throws Exception {
        long began = System.nanoTime();
        Task first = task();
        List<RoundTrip> recorded = tellTheTruth(first, "no lie");
        honest = last;
        if (count == 0 || !findings.isEmpty()) {
            return findings;
        }
        Means means = world.means(first);
        if (scenario.asker() == Asker.OF_A_SERVER_WITHOUT_ATTACHED_EVIDENCE) {
            means.histories().replaceAll((name, other) -> World.withoutAttachedEvidence(other));
        }
        if (!scenario.question().isWrite()) {
            server = world.cached(server);
            for (Map.Entry<String, Responder> history : means.histories().entrySet()) {
                history.setValue(world.cached(history.getValue()));
            }
        }
        List<Lie> all = LieGenerator.of(recorded, server, means).stream()
                .filter(lie -> LIES.matcher(lie.name()).find())
                .toList();
        int told = 0;
        for (Lie lie : Lie.sample(all, count, random)) {
            if (findings.size() >= FINDINGS_MAX) {
                break;
            }
            if (classes != null && !classes.add(classOf(lie))) {
                continue;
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

    /**
     * Lies of one shape are of one class if they meet the same call. An edit of an answer about a key must also meet the same
     * key. A scenario whose true outcome is a failure shares no class with another one.
     */
    private List<Object> classOf(Lie lie) {
        Question question = scenario.question();
        if (ALWAYS.contains(lie.kind())) {
            return List.of(lie.name(), scenario);
        }
        if (honest.end() != Driver.End.ANSWER) {
            return List.of(lie.shape(), scenario);
        }
        boolean aboutTheKey = EDITS.contains(lie.kind()) && !lie.name().matches(".*/ledger/(checkpoint|consistency).*");
        String key = aboutTheKey ? question.key() : "";
        return Arrays.asList(lie.shape(), question.call(), question.proved(), question.via(), question.view(), key);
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
