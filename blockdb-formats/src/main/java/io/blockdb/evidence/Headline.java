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
        return number + " " + (number == 1 ? noun : noun.replaceFirst("y$", "ie") + "s");
    }

    private boolean isSearch() {
        return answer != null && answer.question().kind() == EvidenceQuestion.Kind.FIND;
    }

    private static long time(Answer answer, String moment, ToLongFunction<Answer.Period> ofBlock) {
        return Objects.requireNonNullElse(
                EvidenceQuestion.timeAlone(moment),
                answer.periods().stream().mapToLong(ofBlock).max().orElseThrow());
    }

    @Nullable
    Long from() {
        if (answer != null && answer.question().from() != null) {
            return time(answer, answer.question().from(), Answer.Period::startTime);
        }
        return recording == null || recording.loaded() == 0 || isSearch() ? null : recording.loaded();
    }

    /** The time that every ledger is shown to have reached. */
    long reach() {
        return evidence.parts().stream()
                .mapToLong(part -> part.coverage().reach())
                .min()
                .orElseThrow();
    }

    long until() {
        long asked = answer == null || answer.question().to() == null
                ? evidence.parts().get(0).beginning().made()
                : time(answer, answer.question().to(), Answer.Period::endTime);
        long shown = Math.min(asked, reach());
        return recording == null || recording.reached() == 0 ? shown : Math.min(shown, recording.reached());
    }

    /** Whether a ledger ends before the last time that the question names, as an old copy does. */
    boolean endsEarly() {
        Long named = answer == null ? null : answer.question().lastTime();
        return named != null && reach() < named;
    }

    String text() throws IOException {
        List<String> filters = filters();
        return evidence.selection().table() + (until() == 0 ? "" : ", " + dates() + " UTC") + ": " + result()
                + (filters.isEmpty() ? "" : " (filtered by " + String.join(", ", filters) + ")");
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
        List<AnswerRow> rows = AnswerRow.of(answer);
        if (isSearch()) {
            return count(rows.size(), "record");
        }
        DiffTotals totals = AnswerRow.totals(rows, "");
        return rows.isEmpty()
                ? "no change"
                : Stream.of(RecordChange.Kind.values())
                        .filter(kind -> totals.count(kind) > 0)
                        .map(kind -> totals.count(kind) + " " + kind)
                        .collect(Collectors.joining(", "));
    }

    private List<String> filters() {
        if (answer != null) {
            return answer.question().filters().stream()
                    .map(EvidenceQuestion.Filter::name)
                    .toList();
        }
        EvidenceSelection keys = evidence.selection();
        return keys.key().length == 0 ? List.of() : List.of(keys.oneKey() ? "key" : "prefix");
    }
}
