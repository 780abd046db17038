package io.blockdb.evidence;

import io.blockdb.db.DiffTotals;
import io.blockdb.db.RecordChange;
import io.blockdb.service.Recording;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a file is about, and between which dates its evidence speaks. Immutable. */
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

    /** A number with its noun. It has no separators, so that all checkers print the same. */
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

    /** A moment may have blocks and a time. Writes are listed from the blocks on, and breaks from the time on. */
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

    /** The time that every ledger is shown to have reached, up to the question's end. */
    long reach() {
        return evidence.parts().stream()
                .mapToLong(part -> part.coverage().reach())
                .reduce(end(), Math::min);
    }

    long until() {
        return recording == null || recording.reached() == 0 ? reach() : Math.min(reach(), recording.reached());
    }

    /** Evidence that ends at such a time says nothing about the period. The time 0 is none. */
    private boolean isBeforeStart(long time) {
        return time == 0 || time < Objects.requireNonNullElse(from(), 0L);
    }

    /**
     * Whether a ledger ends before the period's start, or before the last time that the question names, as an old copy
     * does.
     */
    boolean endsEarly() {
        Long named = answer == null ? null : answer.question().lastTime();
        return (named != null && reach() < named) || (recording != null && isBeforeStart(reach()));
    }

    /** The listed breaks. A short lag is not listed, but it is a break too if it covers the whole period. */
    List<Recording.Span> breaks(Recording listed) {
        return listed.breaks().isEmpty() && listed.reached() != 0 && isBeforeStart(listed.reached())
                ? List.of(new Recording.Span(Recording.Kind.LAG, listed.reached(), end(), 0))
                : listed.breaks();
    }

    String text(FilterText filters) throws IOException {
        return evidence.selection().table() + (isBeforeStart(until()) ? "" : ", " + dates() + " UTC") + ": "
                + result(filters) + filters.inHeadline();
    }

    private String dates() {
        Long from = from();
        if (from == null) {
            return (isSearch() ? "at " : "until ") + date(until());
        }
        boolean asked = answer != null && answer.question().from() != null;
        return (asked ? "from " : "from its initial load at ") + date(from) + " until " + date(until());
    }

    private String result(FilterText filters) throws IOException {
        if (answer == null) {
            List<Evidence.Revision> revisions = evidence.revisions();
            return count(revisions.size(), "entry") + " of "
                    + count(Answer.byKey(revisions).size(), "record");
        }
        List<AnswerRow> rows = AnswerRow.of(answer);
        if (isSearch()) {
            return count(rows.size(), "record");
        }
        DiffTotals totals = AnswerRow.totals(rows, "");
        String lead = answer.question().kind() == EvidenceQuestion.Kind.DIFF ? filters.beforeCounts(rows) : "";
        return rows.isEmpty()
                ? filters.emptyResult()
                : lead
                        + Stream.of(RecordChange.Kind.values())
                                .filter(kind -> totals.count(kind) > 0)
                                .map(kind -> totals.count(kind) + " " + kind)
                                .collect(Collectors.joining(", "));
    }
}
