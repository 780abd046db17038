package io.blockdb.system.verdict;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A plain list of what has happened at the source, by the test's own clock. It uses no class of BlockDB. Each change has an author
 * of its own, by which a file shows it, also after an erasure.
 */
final class Model {
    final List<Change> changes = new ArrayList<>();

    /** The times in which an honest file may tell of a break. */
    final List<Interval> breaks = new ArrayList<>();

    /** When a follower has read the source. Nothing is known about a period without that. */
    final List<Interval> runs = new ArrayList<>();

    /** Something has happened between these two times, in microseconds. */
    record Interval(long after, long before) {
        static Interval since(long after) {
            return new Interval(after, now());
        }

        boolean isIn(long from, long until) {
            return after >= from && before <= until;
        }

        boolean touches(long from, long until) {
            return after < until && before > from;
        }
    }

    static final class Change {
        final String author;
        final String key;

        /** Whether it has changed or deleted a record, and not added one. */
        final boolean corrects;

        final Interval made;

        /** Null while the true ledger lacks it. */
        @Nullable
        Interval arrived;

        Change(String author, String key, boolean corrects, Interval made) {
            this.author = author;
            this.key = key;
            this.corrects = corrects;
            this.made = made;
        }
    }

    /** A time that is apart from all earlier and later events, also on a clock that is a little off. */
    static long now() {
        pass();
        long now = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
        pass();
        return now;
    }

    private static void pass() {
        for (Instant end = Instant.now().plusMillis(3); Instant.now().isBefore(end); ) {
            LockSupport.parkNanos(1_000_000);
        }
    }

    String nextAuthor() {
        return "user" + changes.size();
    }

    /** The authors of the changes that the source has made, and that an answer up to a time must have. */
    Set<String> made(Question question, long until) {
        return authors(each -> question.selects(each) && each.made.isIn(question.from(), until));
    }

    /** The same for the writes of the true ledger. */
    Set<String> written(Question question, long until) {
        return authors(
                each -> question.selects(each) && each.arrived != null && each.arrived.isIn(question.from(), until));
    }

    Set<String> everWritten() {
        return authors(each -> each.arrived != null);
    }

    private Set<String> authors(Predicate<Change> wanted) {
        return changes.stream().filter(wanted).map(each -> each.author).collect(Collectors.toSet());
    }

    /** Whether the period has used a key again for a record outside the answer. Only that record could complete the proof. */
    boolean proofNeedsOtherRecord(Question question) {
        Set<String> used = new HashSet<>();
        Set<String> usedAgain = new HashSet<>();
        Set<String> answer = new HashSet<>();
        for (Change each : changes) {
            if (each.arrived != null
                    && !used.add(each.key)
                    && each.arrived.isIn(question.from(), question.endOr(Long.MAX_VALUE))) {
                (each.corrects ? answer : usedAgain).add(each.key);
            }
        }
        return question.form() == Question.Form.CORRECTIONS && !answer.containsAll(usedAgain);
    }

    boolean isUnbroken(Question question) {
        long end = question.endOr(Long.MAX_VALUE);
        return breaks.stream().noneMatch(each -> each.touches(question.from(), end))
                && (runs.isEmpty() || runs.stream().anyMatch(each -> each.isIn(question.from(), end)));
    }
}
