package io.blockdb.system.verdict;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.system.verdict.Auditor.Bringing;
import io.blockdb.system.verdict.Auditor.Finding;
import io.blockdb.system.verdict.Question.Form;
import io.blockdb.testing.Program;
import io.blockdb.testing.Seed;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets a database live through all {@link Event}s in a random order. Random questions go to the honest server, to old copies, through a
 * proxy without keys, and to a {@link Forger}. The verdicts must keep five properties against the {@link Model}:
 *
 * <ol>
 *   <li>"Proved", against the true newest checkpoint, implies the ledger's true writes up to the printed date.
 *   <li>A tick from the honest server, also through the proxy, implies the source's changes up to the printed date.
 *   <li>{@code verify --evidence} on the true ledger passes no wrong answer.
 *   <li>Honest, unbroken cases get the tick, also after a rotation. If the proof needs a record outside the answer, they are signed.
 *   <li>Java, JavaScript and the rendered page agree on claims and reasons.
 * </ol>
 */
final class VerdictModelTest {
    private final Random random = Seed.random();
    private final Model model = new Model();

    /** The times between the events. */
    private final List<Long> times = new ArrayList<>();

    private final List<String> story = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private final Deque<Form> forms = new ArrayDeque<>();
    private final Deque<Forger.Edit> edits = new ArrayDeque<>();

    @TempDir
    private Path temp;

    private Owner owner;
    private Business business;
    private Auditor auditor;
    private Path lastFile;

    private enum Event {
        IDLE,
        EXPIRY,
        ERASURE,
        OLD_COPY,
        RESTORE,
        ROTATION,
        THEFT,
        PROXY,
        GAP,
        LAG
    }

    @Test
    @Tag("gate")
    void noVerdictHidesARestore() throws Exception {
        live(1, null, List.of(Event.RESTORE));
    }

    @Test
    @Tag("full")
    void aTableOfOneLedger() throws Exception {
        liveThroughAll(1, null, EnumSet.of(Event.GAP, Event.LAG));
    }

    @Test
    @Tag("full")
    void aTableInShards() throws Exception {
        liveThroughAll(2, null, EnumSet.of(Event.GAP, Event.LAG));
    }

    /** The seed decides whether there are shards. */
    @Test
    @Tag("full")
    void aFollowedTable() throws Exception {
        try (PostgresProcess postgres = new PostgresProcess()) {
            liveThroughAll(Seed.value() % 2 == 0 ? 2 : 1, postgres, EnumSet.of(Event.EXPIRY));
        }
    }

    private void liveThroughAll(int shards, @Nullable PostgresProcess postgres, EnumSet<Event> impossible)
            throws Exception {
        List<Event> events = new ArrayList<>(EnumSet.complementOf(impossible));
        Collections.shuffle(events, random);
        Program.PLAYWRIGHT.require();
        live(shards, postgres, events);
        auditor.assertPagesAgree();
    }

    private void live(int shards, @Nullable PostgresProcess postgres, List<Event> events) throws Exception {
        try (Owner running = new Owner(temp, shards)) {
            owner = running;
            auditor = new Auditor(owner);
            business = new Business(model, owner, random, postgres);
            for (Event event : events) {
                long closing = time();
                work();
                story.add(event.name());
                happen(event, closing);
                time();
                Path other = lastFile;
                Question question = randomQuestion();
                forge(question, ask(question), draw(edits, Forger.Edit.values()), other);
            }
        }
        assertTrue(violations.isEmpty(), () -> String.join("\n", violations));
        auditor.assertJavaScriptAgrees();
    }

    private long time() {
        times.add(Model.now());
        return times.get(times.size() - 1);
    }

    private void work() throws SQLException {
        business.work();
        business.catchUp();
    }

    /** Each choice comes once before any comes again. */
    private <T> T draw(Deque<T> left, T[] all) {
        if (left.isEmpty()) {
            Collections.shuffle(Arrays.asList(all), random);
            Collections.addAll(left, all);
        }
        return left.remove();
    }

    private Question randomQuestion() {
        Form form = draw(forms, Form.values());
        int start = random.nextInt(-1, times.size() - 1);
        long to = random.nextInt(3) == 0 ? 0 : times.get(random.nextInt(start + 1, times.size()));
        return form == Form.HISTORIES || form == Form.SEARCH
                ? new Question(form, 0, 0)
                : new Question(form, start < 0 ? 0 : times.get(start), to);
    }

    private void happen(Event event, long closing) throws Exception {
        Question since = new Question(Form.DIFF, closing, 0);
        switch (event) {
            case IDLE -> {
                long start = time();
                business.catchUp();
                ask(new Question(Form.DIFF, start, time()));
            }
            case EXPIRY -> {
                business.letOneExpire();
                work();
                ask(new Question(Form.CORRECTIONS, closing, 0));
            }
            case ERASURE -> {
                business.eraseOne();
                Path file = ask(since);
                forge(since, file, Forger.Edit.WITHHOLD_VALUE, file);
            }
            case OLD_COPY -> askOldCopies(closing);
            case RESTORE -> {
                business.loseWork();
                Path file = ask(since);
                forge(since, file, Forger.Edit.HIDE_BREAKS, file);
                judgeHonest(since, owner.evidenceInOldFormat(since), Bringing.NOTHING);
            }
            case ROTATION -> rotate(since);
            case THEFT -> steal(since);
            case PROXY -> askThroughProxy(since);
            case GAP -> {
                business.workUnseen();
                Question beforeDiscovery = new Question(Form.LOG, closing, time());
                ask(beforeDiscovery);
                business.repair();
                ask(beforeDiscovery);
                ask(since);
            }
            case LAG -> {
                business.work();
                Question behind = new Question(Form.DIFF, closing, time());
                business.catchUp();
                ask(behind);
            }
        }
    }

    /** A backup cannot reach the period's end. A plain copy can, but only as a fork. */
    private void askOldCopies(long closing) throws Exception {
        Path backup = owner.hasShards() ? null : owner.backUpWithKeys();
        Path copy = owner.copy();
        work();
        Question question = new Question(Form.DIFF, closing, time());
        ask(question);
        if (backup != null) {
            Finding old = judge(question, owner.evidenceOfBackup(backup, question), Bringing.CHECKPOINTS);
            require("1: an old copy leaves Complete open", old.word("complete").equals("open"), question, old);
        }
        Path real = owner.serve(copy);
        Path forked = owner.evidence(question, "");
        owner.serve(real);
        judge(question, forked, Bringing.CHECKPOINTS);
        judge(question, forked, Bringing.NOTHING);
    }

    private void rotate(Question question) throws Exception {
        Path proved = ask(question);
        Path signed = owner.evidence(question, " --without-completeness");
        owner.rotateKeys();
        work();
        owner.rotateKeys();
        Finding linked = judgeHonest(question, proved, Bringing.CHECKPOINTS);
        require("4: a file keeps its tick", linked.hasTick(), question, linked);
        Finding unlinked = judgeHonest(question, proved, Bringing.NOTHING);
        require(
                "1: a retired key alone proves nothing",
                unlinked.word("genuine").equals("open"),
                question,
                unlinked);
        judgeHonest(question, signed, Bringing.LINKS);
    }

    /** The thief seals true checkpoints from before the theft, so the owner's proofs fit them. */
    private void steal(Question question) throws Exception {
        Path file = ask(question);
        owner.reportAllKeysStolen();
        for (Forger.Edit edit : List.of(Forger.Edit.HIDE_BREAKS, Forger.Edit.DROP_WRITE_AND_PROOFS)) {
            Finding thiefs = forge(question, file, edit, file);
            require(
                    "1: a stolen key signs nothing",
                    !thiefs.hasTick()
                            && !thiefs.claims().findValuesAsText("word").contains("signed"),
                    question,
                    thiefs);
        }
    }

    /** Without a key, a proxy can only change the request, or answer with an earlier file. */
    private void askThroughProxy(Question question) throws Exception {
        Question histories = new Question(Form.HISTORIES, 0, 0);
        judgeHonest(histories, owner.evidenceInOldFormat(histories), Bringing.CHECKPOINTS);
        judgeHonest(question, owner.evidenceInOldFormat(question), Bringing.CHECKPOINTS);
        judgeHonest(question, owner.evidence(question, " --without-completeness"), Bringing.NOTHING);
        Question search = new Question(Form.SEARCH, 0, 0);
        judgeHonest(search, owner.evidence(search, ""), Bringing.NOTHING);
        ask(new Question(Form.CORRECTIONS, question.from(), 0));
        Path earlier = ask(question);
        work();
        judgeHonest(question, earlier, Bringing.CHECKPOINTS);
        assertTrue(auditor.takesFor(earlier, question));
        for (Question other :
                List.of(new Question(Form.FILTERED, question.from(), 0), new Question(Form.DIFF, time(), 0))) {
            assertFalse(auditor.takesFor(owner.evidence(other, ""), question), other::toString);
        }
    }

    /** Asks the honest server. */
    private Path ask(Question question) throws Exception {
        lastFile = owner.evidence(question, "");
        Finding found = judgeHonest(question, lastFile, Bringing.CHECKPOINTS);
        if (question.form() != Form.FILTERED && question.form() != Form.SEARCH && model.isUnbroken(question)) {
            require(
                    "4: the honest case gets the tick, unless that would disclose a record",
                    found.headline().startsWith(model.proofNeedsOtherRecord(question) ? "Signed" : "✓")
                            && found.word("not_rewritten").equals("proved"),
                    question,
                    found);
            // A follower that lags brings changes from before the start.
            require(
                    "4: its date covers all that has arrived",
                    model.made(new Question(question.form(), 0, 0), found.until())
                            .containsAll(model.written(question, question.endOr(Long.MAX_VALUE))),
                    question,
                    found);
        }
        return lastFile;
    }

    private Finding judgeHonest(Question question, Path file, Bringing bringing) throws Exception {
        Finding found = check(question, file, bringing);
        require("2: a tick implies the source's changes", !hidesChanges(question, found), question, found);
        CliHarness.Result verified = owner.run("verify --evidence " + file);
        require(
                "4: an honest file passes\n" + verified.out() + verified.err(),
                found.isValid() && verified.exit() == 0,
                question,
                found);
        return found;
    }

    private Finding forge(Question question, Path file, Forger.Edit edit, Path other) throws Exception {
        story.add(edit.name().toLowerCase(Locale.ROOT));
        return judge(question, new Forger(owner, random).forge(file, edit, other), Bringing.CHECKPOINTS);
    }

    /** Judges a file that may be wrong. */
    private Finding judge(Question question, Path file, Bringing bringing) throws Exception {
        Finding found = check(question, file, bringing);
        if (found.isValid()
                && (hidesChanges(question, found) || !isTrue(question, found, question.endOr(found.until())))) {
            require(
                    "3: verify passes no wrong answer",
                    owner.run("verify --evidence " + file).exit() == 1,
                    question,
                    found);
        }
        return found;
    }

    private Finding check(Question question, Path file, Bringing bringing) throws Exception {
        Finding found = auditor.check(file, bringing);
        require(
                "1: no tick ends before its start",
                !found.hasTick() || found.until() >= question.from(),
                question,
                found);
        if (found.word("complete").equals("proved")
                && found.word("not_rewritten").equals("proved")) {
            require("1: proved implies the ledger's writes", isTrue(question, found, found.until()), question, found);
        }
        return found;
    }

    private boolean isTrue(Question question, Finding found, long until) {
        return found.authors().containsAll(model.written(question, until))
                && model.everWritten().containsAll(found.authors());
    }

    private boolean hidesChanges(Question question, Finding found) {
        return found.hasTick() && !found.authors().containsAll(model.made(question, found.until()));
    }

    private void require(String property, boolean holds, Question question, Finding found) {
        if (!holds) {
            violations.add("Property " + property + "\nafter " + story + ", for" + question.options() + ", with "
                    + found.authors() + "\n" + found.printed());
        }
    }
}
