package io.blockdb.evidence;

import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.find.ChangedField;
import io.blockdb.proof.ProvedEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One of the writes, expiries and erasures that an {@link AnswerRow} covers.
 *
 * @param replaced the put whose value an update, delete or expiry has replaced or removed; otherwise null
 * @param written the put of an addition or update; otherwise null
 */
public record RowEvent(
        Kind kind, @Nullable ProvedEntry replaced, @Nullable ProvedEntry written) {
    static final RowEvent ERASURE = new RowEvent(Kind.ERASED, null, null);

    /**
     * Derives a record's events in a period. The two times, in microseconds since the Unix epoch, determine only what
     * has expired.
     *
     * @param listed the sequences of the period's writes and erasures
     */
    static List<RowEvent> of(List<Evidence.Revision> history, Set<Long> listed, long fromTime, long toTime) {
        List<RowEvent> events = new ArrayList<>();
        ProvedEntry current = null;
        for (Evidence.Revision revision : history) {
            ProvedEntry entry = revision.entry();
            boolean inPeriod = listed.contains(entry.sequence());
            if (inPeriod) {
                RowEvent write = ofWrite(current, entry);
                if (current != null && write.kind == Kind.ADDED) {
                    events.add(new RowEvent(Kind.EXPIRED, current, null));
                }
                events.add(write);
            }
            current = entry.deletion() || (!inPeriod && hasExpired(entry, fromTime)) ? null : entry;
            if (revision.erasure() != null && listed.contains(revision.erasure().sequence())) {
                events.add(ERASURE);
            }
        }
        if (current != null && hasExpired(current, toTime)) {
            events.add(new RowEvent(Kind.EXPIRED, current, null));
        }
        return events;
    }

    /** Returns the event of a write, given the record's previous entry {@code last}, or null if there is none. */
    static RowEvent ofWrite(@Nullable ProvedEntry last, ProvedEntry write) {
        Kind kind = Corrections.kindOf(last, write);
        return new RowEvent(
                kind,
                kind == Kind.ADDED || last == null || last.deletion() ? null : last,
                write.deletion() ? null : write);
    }

    private static boolean hasExpired(ProvedEntry put, long time) {
        return put.expiresAt() != 0 && put.expiresAt() <= time;
    }

    /** Returns whether this event replaces or removes a value, and one of its values cannot be compared. */
    boolean isUncompared() {
        return replaced != null
                && !Stream.concat(Stream.of(replaced), Stream.ofNullable(written))
                        .allMatch(put -> ChangedField.isComparable(put.value()));
    }

    /** Returns whether the values show that this event has changed or removed the field. */
    boolean changes(ChangedField field) {
        if (replaced == null) {
            return false;
        }
        return (written == null ? field.ofRemoval(replaced.value()) : field.ofUpdate(replaced.value(), written.value()))
                == ChangedField.Match.CHANGED;
    }
}
