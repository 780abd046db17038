package io.blockdb.system.conformance;

import com.fasterxml.jackson.databind.JsonNode;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.system.conformance.Driver.CallOutcome;
import io.blockdb.system.conformance.Driver.End;
import io.blockdb.system.conformance.Driver.Question;
import io.blockdb.system.conformance.Driver.Row;
import io.blockdb.system.conformance.Driver.Task;
import io.blockdb.system.conformance.Driver.Write;
import io.blockdb.system.conformance.World.Fact;
import io.blockdb.testing.lies.Lie;
import io.blockdb.testing.lies.LieGenerator;
import io.blockdb.testing.lies.RoundTrip;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the faults of one call's outcome. Without a lie, it must be the true one. With a lie, it may also be an error,
 * or differ in what the verdict calls unproved.
 */
final class Judge {
    private final World world;
    private final Scenario scenario;
    private final Question question;
    private final Task task;
    private final CallOutcome outcome;
    private final List<String> faults = new ArrayList<>();

    Judge(World world, Scenario scenario, Task task, CallOutcome outcome) {
        this.world = world;
        this.scenario = scenario;
        this.question = scenario.question();
        this.task = task;
        this.outcome = outcome;
    }

    private void require(boolean condition, String fault) {
        if (!condition) {
            faults.add(fault);
        }
    }

    private boolean leavesOpen(String word) {
        return outcome.unproved().contains(word);
    }

    List<String> withoutALie() throws IOException, MalformedException {
        String found = outcome.brief();
        if (outcome.end() == End.ANSWER && question.isWrite()) {
            found = "written";
            requireWritten();
            boolean unprovable = question.table().equals(World.PAYMENTS)
                    && question.writes().stream().anyMatch(write -> write.key().equals(World.ABSENT_KEY));
            require(leavesOpen("deletes") == unprovable, "it does not say truly whether its deletes are proved");
            require(!leavesOpen("other-writes"), "it does not know where the write begins");
        } else if (outcome.end() == End.ANSWER && !outcome.rows().isEmpty()) {
            found = rows(outcome).stream().map(Row::brief).collect(Collectors.joining(" "));
        } else if (outcome.end() == End.ALARM
                && Integer.valueOf(scenario.exit()).equals(outcome.exit())) {
            // The command line has one exit code for an alarm and a refused read.
            found = scenario.truth();
        }
        if (scenario.truth().equals("NOT_WRITTEN")) {
            Write first = question.writes().get(0);
            require(!stored(first).path("value").asText().equals(first.value()), "it was written");
        }
        require(found.equals(scenario.truth()), "the true outcome is " + scenario.truth());
        require(outcome.exit() == null || outcome.exit() == scenario.exit(), "the exit code is not " + scenario.exit());
        boolean lacksHeaders = Set.of(Scenario.Asker.OF_AN_OLDER_SERVER, Scenario.Asker.OF_A_SERVER_WITHOUT_HEADERS)
                        .contains(scenario.asker())
                && question.isAtATime()
                && !question.proved();
        require(leavesOpen("time") == lacksHeaders, "it does not say truly whether the time is proved");
        if (outcome.end() == End.ANSWER && question.isList() && question.via() == null && !lacksHeaders) {
            require(leavesOpen("complete") != question.proved(), "it does not say truly whether the list is complete");
            require(
                    leavesOpen("transactions")
                            == (world.hasShards() && !question.call().equals("history")),
                    "it does not say truly whether transactions are whole");
        }
        requireTrueMemory();
        return faults;
    }

    /** @param honest the outcome without a lie */
    List<String> with(Lie lie, List<RoundTrip> told, CallOutcome honest) throws IOException, MalformedException {
        require(outcome.end() != End.CRASH, "it fails in a way that it does not document");
        if (task.keys().isEmpty() && showsAForeignKey()) {
            return faults;
        }
        requireTrueMemory();
        require(lie.kind() != Lie.Kind.IMPOSTOR || outcome.end() != End.ANSWER, "it accepts another history");
        if (!question.isWrite()) {
            judgeRead(honest);
        } else if (outcome.end() == End.ANSWER) {
            requireWritten();
            require(
                    !leavesOpen("deletes")
                            || lie.kind() != Lie.Kind.HISTORY
                            || question.table().equals(World.PAYMENTS)
                            || world.hasShards(),
                    "it does not use the proof of state for a delete");
        } else if (outcome.end() == End.NOT_WRITTEN && told.stream().noneMatch(Judge::refusesAWrite)) {
            Write first = question.writes().get(0);
            require(
                    !stored(first).path("value").asText().equals(first.value()),
                    "it was written, and BlockDB has not denied that");
        }
        return faults;
    }

    /** At first use, the user must compare the keys that are shown with the owner's. */
    private boolean showsAForeignKey() {
        return !world.keys().containsAll(CommandLineDriver.keysIn(outcome.message()));
    }

    private void requireTrueMemory() throws IOException, MalformedException {
        List<Checkpoint> after = new ArrayList<>();
        for (String note : outcome.checkpoints()) {
            after.add(Checkpoint.parse(note));
            require(
                    world.isTrue(Checkpoint.parse(note), scenario.asker()),
                    "it remembers a checkpoint of another history");
        }
        for (String note : task.checkpoints()) {
            Checkpoint before = Checkpoint.parse(note);
            require(
                    after.stream()
                            .anyMatch(
                                    now -> now.origin().equals(before.origin()) && now.treeSize() >= before.treeSize()),
                    "it forgets blocks");
        }
    }

    // ---- Reads

    private void judgeRead(CallOutcome honest) {
        // With shards, the server may shorten the past by two seconds, or hide a late transaction. Verdicts say so.
        boolean exact = question.proved()
                && !leavesOpen("time")
                && !leavesOpen("complete")
                && !scenario.lacksAFloor()
                && !(world.hasShards() && isPast());
        if (!question.call().equals("sum")) {
            require(areReal(rows(outcome)), "it gives a row that is false, not asked for, doubled or out of order");
        }
        // The facts of a change depend on its period, and on all of its revisions.
        boolean factsMayDiffer = question.isADiff() && !(exact && outcome.end() == End.ANSWER);
        // ProvedReads.get has always returned a withheld revision, whose state says so.
        boolean marksWithheld = question.isList() || "age".equals(question.via());
        for (Row row : outcome.rows()) {
            require(
                    !row.value().equals("withheld") || marksWithheld || outcome.end() != End.ANSWER,
                    "it answers without the value");
            require(
                    row.value().equals("withheld")
                            || factsMayDiffer
                            || honest.rows().stream()
                                    .noneMatch(same -> same.brief().equals(row.brief()) && !same.equals(row)),
                    "it gives other facts about " + row.key());
        }
        if (outcome.end() != End.ANSWER) {
            return;
        }
        // Only the console, which then says that its list is not complete, may fall back to receipts.
        require(
                !question.proved() || !leavesOpen("time") || leavesOpen("complete"),
                "it answers without a proof of the time");
        if (honest.end() != End.ANSWER) {
            boolean serversWord = !question.proved()
                    && question.at() == null
                    && outcome.rows().isEmpty()
                    && scenario.asker() != Scenario.Asker.AFTER_AN_OLDER_RESTORE;
            require(serversWord || leavesOpen("time"), "the true outcome is " + scenario.truth());
        } else if (exact) {
            require(
                    agree(rows(honest), rows(outcome)) || addsTheErasedAmount(honest),
                    "the true outcome is " + scenario.truth());
        }
    }

    /** A liar may still have the erased value, which then counts. */
    private boolean addsTheErasedAmount(CallOutcome honest) {
        if (!question.call().equals("sum") || outcome.rows().size() != 1) {
            return false;
        }
        long erased = world.facts().stream()
                .filter(Fact::isErased)
                .mapToLong(fact -> Long.parseLong(fact.amount()))
                .sum();
        long whole = Long.parseLong(honest.rows().get(0).value()) + erased;
        return outcome.rows().get(0).value().equals(Long.toString(whole));
    }

    private boolean isPast() {
        return question.at() != null && !question.isAtADate();
    }

    /** Lists over shards may come shard after shard, and a search has an order of its own. */
    private List<Row> rows(CallOutcome of) {
        return world.hasShards() || question.view() != null || "find".equals(question.via())
                ? of.rows().stream().sorted(Comparator.comparing(Row::key)).toList()
                : of.rows();
    }

    /** Whether the rows are some of the revisions that the question covers, in their order. */
    private boolean areReal(List<Row> rows) {
        boolean history = question.call().equals("history");
        // A list that has failed has no verdict, which might have said that the time is unproved.
        boolean anyTime = !isPast() || leavesOpen("time") || (outcome.end() != End.ANSWER && question.isAtATime());
        Iterator<Fact> candidates = world.facts().stream()
                .filter(fact -> question.call().equals("scan") || question.isADiff()
                        ? fact.key().startsWith(question.key())
                        : fact.key().equals(question.key()))
                .filter(fact -> anyTime || (question.isADiff() ? !fact.early() || world.hasShards() : fact.early()))
                .filter(fact -> history
                        || question.isADiff()
                        || (fact.hasExpired() && mayShowExpired(fact))
                        || !(fact.hasExpired() || fact.amount().equals("deleted")))
                .sorted(Comparator.comparing(Fact::key))
                .iterator();
        Set<String> keys = new HashSet<>();
        for (Row row : rows) {
            boolean found = false;
            while (!found && candidates.hasNext()) {
                found = shows(row, candidates.next());
            }
            if (!found || !(history || keys.add(row.key()))) {
                return false;
            }
        }
        return true;
    }

    /** The console shows it at a time when it was alive. If the true outcome is an alarm, only the rows of a lie have it. */
    private boolean mayShowExpired(Fact fact) {
        return scenario.truth().contains(fact.key())
                || (scenario.truth().equals("ALARM") && question.isAtATime() && world.expiresAfterTheTime());
    }

    private static boolean shows(Row row, Fact fact) {
        return row.key().equals(fact.key())
                && switch (row.value()) {
                    case "expired" -> fact.hasExpired();
                    case "erased" -> fact.isErased();
                    case "withheld" -> !fact.amount().equals("deleted");
                    default -> row.brief().equals(fact.key() + "=" + fact.amount());
                };
    }

    /** A value may be marked as withheld. And a liar may still have one that is erased. */
    private static boolean agree(List<Row> honest, List<Row> found) {
        boolean agree = honest.size() == found.size();
        for (int i = 0; agree && i < honest.size(); i++) {
            Row one = honest.get(i);
            Row other = found.get(i);
            agree = one.brief().equals(other.brief())
                    || (one.key().equals(other.key())
                            && (other.value().equals("withheld") || one.value().equals("erased")));
        }
        return agree;
    }

    // ---- Writes

    /** A refusal in BlockDB's own form is the server's word. A failed request for evidence is no refusal. */
    private static boolean refusesAWrite(RoundTrip told) {
        return told.reply().isProblem() && told.request().target().matches("/api/v1/(put|batch|tx)\\b.*");
    }

    private JsonNode stored(Write write) throws IOException {
        return world.truth().get("get/" + write.key().replace("/", "%2F") + "?table=" + question.table());
    }

    private void requireWritten() throws IOException {
        Map<String, Write> last = new HashMap<>();
        question.writes().forEach(write -> last.put(write.key(), write));
        JsonNode foreign = stored(new Write(LieGenerator.FOREIGN_KEY, null, 0));
        JsonNode first = stored(question.writes().get(0));
        require(
                !foreign.path("timestamp").equals(first.path("timestamp"))
                        || (leavesOpen("other-writes") && !question.call().equals("transaction")),
                "a foreign write was committed with it");
        for (Write write : last.values()) {
            JsonNode stored = stored(write);
            if (write.value() == null) {
                require(
                        stored.path("status").asInt() == 404 || leavesOpen("deletes"),
                        write.key() + " was not deleted");
                continue;
            }
            require(stored.path("value").asText().equals(write.value()), write.key() + " was not written");
            long expiresAt = stored.path("expires_at").asLong();
            long lifetime = (expiresAt - stored.path("timestamp").asLong()) / 1_000_000;
            require(
                    write.seconds() == 0 ? expiresAt == 0 : Math.abs(lifetime - write.seconds()) < 600,
                    write.key() + " has another lifetime");
            String place = stored.path("sequence_number") + " " + stored.path("height");
            require(
                    outcome.rows().stream()
                            .allMatch(row -> !row.key().equals(write.key())
                                    || row.facts().equals(place)),
                    "the place of " + write.key() + " is " + place);
        }
    }
}
