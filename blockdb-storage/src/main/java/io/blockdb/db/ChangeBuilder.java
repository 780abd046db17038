package io.blockdb.db;

import io.blockdb.base.Author;
import io.blockdb.base.Internal;
import io.blockdb.db.RecordChange.Event;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.RecordChange.Value;
import io.blockdb.db.find.ChangedField;
import io.blockdb.db.find.JointAuthors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tells what has happened to one record in a period. It takes the revisions up to the end of the period, the newest
 * first, and keeps only a few of them.
 *
 * <p>Threading: one thread at a time.
 *
 * @param <R> the revisions
 * @hidden
 */
@Internal
public final class ChangeBuilder<R extends ChangeBuilder.LazyRevision> {
    private final DiffQuery query;
    private final @Nullable ChangedField field;
    private final long fromTime;
    private final long toTime;
    private final List<LazyEvent> events = new ArrayList<>();
    private long eventCount;
    private boolean hasWantedEvent;
    private @Nullable String warning;
    private boolean meetsConditions;
    private long baseSequence = -1;
    private boolean afterErased;

    /** The kind of the last event that is no erasure. */
    private @Nullable Kind last;

    /** The revision whose event depends on the next older one. */
    private @Nullable R newer;

    private @Nullable R before;
    private @Nullable R after;
    private @Nullable R previous;

    /** A revision whose block and value are read only if they are needed. */
    public interface LazyRevision {
        /** Its sequence. */
        long sequence();

        /** Whether it deletes the key. */
        boolean isDelete();

        /** When it expires; 0 if never. */
        long expiresAt();

        /** Whether its value meets the conditions of the query. */
        boolean matches() throws IOException;

        /** Its writing, as an event of a kind. */
        LazyEvent written(Kind kind);

        /** Reads its block and its value. */
        Value value() throws IOException;

        /** Its value, to see whether a field has changed; null if it cannot be read. */
        default byte @Nullable [] bytesToCompare() throws IOException {
            return value().bytes();
        }
    }

    /** An event whose block is read only if it is needed. */
    public interface LazyEvent {
        /** Reads it. */
        Event get() throws IOException;
    }

    /** The two times decide what has expired. */
    public ChangeBuilder(DiffQuery query, long fromTime, long toTime) {
        this.query = query;
        this.field = query.changedField().isEmpty() ? null : ChangedField.parse(query.changedField());
        this.fromTime = fromTime;
        this.toTime = toTime;
        this.meetsConditions = query.where().isBlank();
    }

    /**
     * Takes the next older revision.
     *
     * @param inPeriod false if the first moment has it already
     * @param erasure null unless its value was erased in the period
     */
    public void add(R revision, boolean inPeriod, @Nullable LazyEvent erasure) throws IOException {
        if (!reachedStart()) {
            follow(revision, inPeriod);
            newer = inPeriod ? revision : null;
            baseSequence = inPeriod ? -1 : revision.sequence();
        }
        if (erasure != null) {
            afterErased |= after != null && after.sequence() == revision.sequence();
            note(Kind.ERASED, erasure, null);
        }
    }

    /** Whether older revisions count only if they were erased in the period. */
    public boolean reachedStart() {
        return baseSequence >= 0;
    }

    private void follow(R revision, boolean inPeriod) throws IOException {
        long sequence = revision.sequence();
        long expiry = revision.expiresAt();
        boolean present = !revision.isDelete() && (inPeriod || expiry == 0 || expiry > fromTime);
        // Only a present key can be deleted, whatever the clock of the block says.
        boolean expired = present
                && expiry != 0
                && (newer == null
                        ? expiry <= toTime
                        : !newer.isDelete()
                                && expiry <= newer.written(Kind.ADDED).get().timestamp());
        noteNewer(present && !expired ? Kind.CHANGED : Kind.ADDED, revision);
        if (!present) {
            return;
        }
        if (expired) {
            note(Kind.EXPIRED, () -> new Event(Kind.EXPIRED, sequence, expiry, ""), revision);
        }
        if (newer == null && !expired) {
            after = revision;
        } else if (inPeriod && previous == null) {
            previous = revision;
        }
        before = inPeriod ? null : revision;
        // Each value is compared, so that the gaps do not depend on their order.
        meetsConditions |= !query.where().isBlank() && revision.matches();
    }

    private void noteNewer(Kind ofPut, @Nullable R older) throws IOException {
        R revision = newer;
        if (revision != null) {
            Kind kind = revision.isDelete() ? Kind.DELETED : ofPut;
            note(kind, revision.written(kind), older);
        }
    }

    /** @param older the revision before the event, if it is known */
    private void note(Kind kind, LazyEvent event, @Nullable R older) throws IOException {
        if (last == null && kind != Kind.ERASED) {
            last = kind;
        }
        if (eventCount++ < RecordChange.EVENTS_MAX) {
            events.add(event);
        }
        if (!query.wants(kind)) {
            return;
        }
        if (query.authors().isEmpty()) {
            hasWantedEvent = hasWantedEvent || changesField(kind, older);
        } else {
            noteAuthor(event.get().author(), kind, older);
        }
    }

    private void noteAuthor(String author, Kind kind, @Nullable R older) throws IOException {
        if (query.authors().stream().anyMatch(Author.parse(author)::matches)) {
            hasWantedEvent = hasWantedEvent || changesField(kind, older);
        } else if (warning == null) {
            String found = JointAuthors.warning(author, query.authors(), "");
            warning = found != null && changesField(kind, older) ? found : null;
        }
    }

    private boolean changesField(Kind kind, @Nullable R older) throws IOException {
        if (field == null) {
            return true;
        }
        if (kind == Kind.ADDED || kind == Kind.ERASED) {
            return false;
        }
        byte[] lost = older == null ? null : older.bytesToCompare();
        return kind == Kind.CHANGED
                ? field.differs(lost, Objects.requireNonNull(newer).bytesToCompare())
                : field.isIn(lost);
    }

    /** Ends the revisions. Returns whether the query lists the record. */
    public boolean end() throws IOException {
        noteNewer(Kind.ADDED, null);
        return hasWantedEvent && meetsConditions;
    }

    /** Whether the record has an event of the query's kinds, authors and field, after {@link #end}. */
    boolean hasWantedEvent() {
        return hasWantedEvent;
    }

    /**
     * After {@link #end}, a warning if an event of several users or references may be what the query asks for;
     * otherwise null.
     */
    public @Nullable String warning() {
        return meetsConditions ? warning : null;
    }

    /** The net effect, after {@link #end}. */
    public Kind kind() {
        if (last == null || afterErased) {
            return Kind.ERASED;
        }
        return after == null ? last : before == null ? Kind.ADDED : Kind.CHANGED;
    }

    /** The value at the first moment, or null. */
    public @Nullable R before() {
        return before;
    }

    /** The value at the second moment, or null. */
    public @Nullable R after() {
        return after;
    }

    /** The result, after {@link #end}. */
    public RecordChange build(byte[] key) throws IOException {
        List<Event> listed = new ArrayList<>();
        for (int i = events.size() - 1; i >= 0; i--) {
            listed.add(events.get(i).get());
        }
        listed.sort(Comparator.comparingLong(Event::timestamp));
        return new RecordChange(
                key, kind(), value(before), value(after), value(previous), listed, eventCount, baseSequence);
    }

    private static @Nullable Value value(@Nullable LazyRevision revision) throws IOException {
        return revision == null ? null : revision.value();
    }
}
