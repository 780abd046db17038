package io.blockdb.evidence;

import io.blockdb.service.Recording;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Computes the dates between which an evidence file's claims hold, and formats the verdict's headline: table, dates and
 * result. All times are in microseconds since the Unix epoch. Immutable.
 */
final class Headline {
    private static final DateTimeFormatter MINUTE =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final Evidence evidence;
    private final @Nullable Answer answer;
    private final @Nullable Recording recording;

    Headline(Evidence evidence) {
        this.evidence = evidence;
        this.answer = evidence.answer();
        this.recording = evidence.recording();
    }

    static String date(long micros) {
        return MINUTE.format(Instant.ofEpochMilli(micros / 1000));
    }

    /**
     * Formats a number with its noun in singular or plural. It uses no digit grouping, so that all checkers print the
     * same text.
     */
    static String count(long number, String noun) {
        return number + " " + (number == 1 ? noun : plural(noun));
    }

    static String plural(String noun) {
        return noun.replaceFirst("y$", "ie") + "s";
    }

    private boolean isSearch() {
        return answer != null && answer.question().kind() == EvidenceQuestion.Kind.FIND;
    }

    private static long latest(Answer answer, ToLongFunction<Answer.Period> ofBlock) {
        return answer.periods().stream().mapToLong(ofBlock).max().orElseThrow();
    }

    /**
     * Returns the start time of the query's period. If the start has both heights and a time, the later one applies,
     * because writes are listed from the heights on, and recording gaps from the time on.
     */
    private static long start(Answer answer) {
        String from = answer.question().from();
        long time = Objects.requireNonNullElse(EvidenceQuestion.point(from).micros(), 0L);
        return EvidenceQuestion.timeAlone(from) != null
                ? time
                : Math.max(time, latest(answer, Answer.Period::startTime));
    }

    @Nullable
    Long from() {
        if (answer != null && answer.question().from() != null) {
            return start(answer);
        }
        return recording == null || recording.loaded() == 0 || isSearch() ? null : recording.loaded();
    }

    private long end() {
        return answer == null || answer.question().to() == null
                ? evidence.parts().get(0).beginning().made()
                : Objects.requireNonNullElse(
                        EvidenceQuestion.point(answer.question().to()).micros(),
                        latest(answer, Answer.Period::endTime));
    }

    /** Returns the time that every ledger is shown to have reached, but no later than the end of the query. */
    long reach() {
        return evidence.parts().stream()
                .mapToLong(part -> part.coverage().reach())
                .reduce(end(), Math::min);
    }

    long until() {
        return recording == null || recording.reached() == 0 ? reach() : Math.min(reach(), recording.reached());
    }

    /**
     * Returns whether evidence that ends at {@code time} says nothing about the period, because the time is before its
     * start or is 0, which means unknown.
     */
    private boolean isBeforeStart(long time) {
        return time == 0 || time < Objects.requireNonNullElse(from(), 0L);
    }

    /**
     * Returns whether a ledger ends before the latest time that the query names or, in format version 4, before the
     * period's start. An old copy of the database does that.
     */
    boolean endsEarly() {
        Long named = answer == null ? null : answer.question().lastTime();
        return (named != null && reach() < named) || (recording != null && isBeforeStart(reach()));
    }

    /**
     * Returns the recording gaps to report. These are the file's gaps or, if it lists none and the watermark is before
     * the period's start, one lag from the watermark to the period's end.
     */
    List<Recording.Span> breaks(Recording listed) {
        return listed.breaks().isEmpty() && listed.reached() != 0 && isBeforeStart(listed.reached())
                ? List.of(new Recording.Span(Recording.Kind.LAG, listed.reached(), end(), 0))
                : listed.breaks();
    }

    String text(FilterText filters) throws IOException {
        return evidence.selection().table() + (isBeforeStart(until()) ? "" : ", " + dates() + " UTC") + ": " + result()
                + filters.inHeadline();
    }

    private String dates() {
        Long from = from();
        if (from == null) {
            return (isSearch() ? "at " : "until ") + date(until());
        }
        boolean asked = answer != null && answer.question().from() != null;
        return (asked ? "from " : "from its initial load at ") + date(from) + " until " + date(until());
    }

    private String result() throws IOException {
        if (answer == null) {
            List<Evidence.Revision> revisions = evidence.revisions();
            return count(revisions.size(), "entry") + " of "
                    + count(Answer.byKey(revisions).size(), "record");
        }
        return new AnswerSummary(answer).result();
    }
}
