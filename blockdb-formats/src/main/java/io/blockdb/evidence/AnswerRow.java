package io.blockdb.evidence;

import io.blockdb.db.ChangeBuilder;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.RecordChange;
import io.blockdb.db.TotalsBuilder;
import io.blockdb.proof.ProvedEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One row of the query result in an evidence file. The checker derives it from verified entries; the file does not
 * store rows.
 *
 * @param entry in a log, the write or the erasure; otherwise the record's newest entry
 * @param kind the kind of change. A record that a search has found counts as added
 * @param before the entry with the value before the change; null if there was no value
 * @param after the entry with the value after the change; null if there is no value
 * @param events in a diff, all events of the record in the period; otherwise the row's one event
 */
public record AnswerRow(
        ProvedEntry entry,
        RecordChange.Kind kind,
        @Nullable ProvedEntry before,
        @Nullable ProvedEntry after,
        List<RowEvent> events) {
    /** Derives the rows of a query result, ordered by shard and then by key. */
    public static List<AnswerRow> of(Answer answer) throws IOException {
        EvidenceQuestion question = answer.question();
        long fromTime = time(answer, question.from(), Answer.Period::startTime);
        long toTime = question.to() == null
                ? answer.parts().get(0).beginning().made()
                : time(answer, question.to(), Answer.Period::endTime);
        List<AnswerRow> rows = new ArrayList<>();
        for (Evidence.Part part : answer.parts()) {
            DiffQuery wanted = part.beginning().appliesKind() ? question.diff() : DiffQuery.of(question.table());
            Set<Long> listed = Objects.requireNonNull(part.period()).listed();
            for (List<Evidence.Revision> history :
                    Answer.byKey(part.revisions()).values()) {
                rows.addAll(
                        question.kind() == EvidenceQuestion.Kind.DIFF
                                ? change(history, listed, wanted, fromTime, toTime)
                                : logRows(history, listed));
            }
        }
        return rows;
    }

    /**
     * Returns the key of the row's record. This may differ from the key of {@code entry}, since an erasure is an entry
     * of {@code _erasures}.
     */
    public byte[] key() {
        return Objects.requireNonNullElse(before, entry).key();
    }

    /**
     * Returns the time at which expiry is evaluated for a point in time, in microseconds since the Unix epoch: its
     * explicit time, or else the latest timestamp of its last blocks across all shards.
     */
    private static long time(Answer answer, @Nullable String moment, ToLongFunction<Answer.Period> ofBlock) {
        return Objects.requireNonNullElse(
                EvidenceQuestion.point(moment).micros(),
                answer.periods().stream().mapToLong(ofBlock).max().orElseThrow());
    }

    private static List<AnswerRow> change(
            List<Evidence.Revision> history, Set<Long> listed, DiffQuery wanted, long fromTime, long toTime)
            throws IOException {
        ChangeBuilder<Checked> change = new ChangeBuilder<>(wanted, fromTime, toTime);
        for (int i = history.size() - 1; i >= 0; i--) {
            ProvedEntry entry = history.get(i).entry();
            ProvedEntry erasure = history.get(i).erasure();
            change.add(
                    new Checked(entry),
                    listed.contains(entry.sequence()),
                    erasure != null && listed.contains(erasure.sequence())
                            ? new Checked(erasure).written(RecordChange.Kind.ERASED)
                            : null);
        }
        if (!change.end()) {
            return List.of();
        }
        Checked before = change.before();
        Checked after = change.after();
        return List.of(new AnswerRow(
                history.get(history.size() - 1).entry(),
                change.kind(),
                before == null ? null : before.entry,
                after == null ? null : after.entry,
                RowEvent.of(history, listed, fromTime, toTime)));
    }

    private static List<AnswerRow> logRows(List<Evidence.Revision> history, Set<Long> listed) {
        List<AnswerRow> rows = new ArrayList<>();
        ProvedEntry last = null;
        for (Evidence.Revision revision : history) {
            ProvedEntry entry = revision.entry();
            ProvedEntry erasure = revision.erasure();
            if (listed.contains(entry.sequence())) {
                rows.add(logRow(last, entry));
            }
            if (erasure != null && listed.contains(erasure.sequence())) {
                rows.add(new AnswerRow(erasure, RecordChange.Kind.ERASED, entry, null, List.of(RowEvent.ERASURE)));
            }
            last = entry;
        }
        return rows;
    }

    private static AnswerRow logRow(@Nullable ProvedEntry last, ProvedEntry write) {
        RowEvent event = RowEvent.ofWrite(last, write);
        ProvedEntry before = event.kind() == RecordChange.Kind.ADDED ? null : last;
        return new AnswerRow(write, event.kind(), before, event.written(), List.of(event));
    }

    /**
     * Counts the rows by kind, and sums the given fields as {@code diff} does.
     *
     * @throws IllegalArgumentException if the list of fields cannot be parsed
     */
    public static DiffTotals totals(List<AnswerRow> rows, String fields) {
        TotalsBuilder totals = new TotalsBuilder(fields);
        for (AnswerRow row : rows) {
            totals.count(row.kind);
            Stream.ofNullable(row.before).forEach(value -> totals.add(false, value.key(), value.value()));
            Stream.ofNullable(row.after).forEach(value -> totals.add(true, value.key(), value.value()));
        }
        return totals.build();
    }

    /**
     * Adapts a checked entry to {@link ChangeBuilder}. No condition on values is evaluated here, so every entry
     * matches.
     */
    private record Checked(ProvedEntry entry) implements ChangeBuilder.LazyRevision {
        @Override
        public long sequence() {
            return entry.sequence();
        }

        @Override
        public boolean isDelete() {
            return entry.deletion();
        }

        @Override
        public long expiresAt() {
            return entry.expiresAt();
        }

        @Override
        public boolean matches() {
            return true;
        }

        @Override
        public ChangeBuilder.LazyEvent written(RecordChange.Kind kind) {
            return () -> new RecordChange.Event(kind, sequence(), entry.timestamp(), entry.author());
        }

        @Override
        public RecordChange.Value value() {
            byte[] bytes = entry.value();
            return new RecordChange.Value(
                    sequence(),
                    entry.height(),
                    entry.timestamp(),
                    entry.author(),
                    expiresAt(),
                    -1,
                    bytes == null ? 0 : bytes.length,
                    bytes);
        }
    }
}
