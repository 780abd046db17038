package io.blockdb.db;

import io.blockdb.base.Author;
import io.blockdb.base.Internal;
import io.blockdb.db.RecordChange.Event;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.RecordChange.Value;
import io.blockdb.db.find.ChangedField;
import io.blockdb.db.find.ChangedField.Match;
import io.blockdb.db.find.JointAuthors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Computes one record's {@link RecordChange} for a diff. The caller passes the record's revisions to {@link #add},
 * newest first and starting at the end of the period, and then calls {@link #end}. Only a bounded number of revisions
 * is retained.
 *
 * <p>Threading: not thread-safe.
 *
 * @param <R> the type of the revisions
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

    /** The strongest match among the events that pass the filters on kind and author. */
    private Match match = Match.UNCHANGED;

    private @Nullable String warning;
    private boolean meetsConditions;
    private long baseSequence = -1;
    private boolean afterErased;

    /** The kind of the record's newest event other than an erasure; null until one is found. */
    private @Nullable Kind newestKind;

    /**
     * The revision added last, if it is in the period. Whether its put added or changed the record is known only once
     * the next older revision arrives.
     */
    private @Nullable R newer;

    private @Nullable R before;
    private @Nullable R after;
    private @Nullable R previous;

    /** A revision whose block and value are read only on demand. */
    public interface LazyRevision {
        /** Returns the revision's sequence. */
        long sequence();

        /** Returns whether the revision is a delete. */
        boolean isDelete();

        /** Returns the expiry time in microseconds since the Unix epoch, or 0 if the revision never expires. */
        long expiresAt();

        /** Returns whether the revision's value satisfies the query's conditions. */
        boolean matches() throws IOException;

        /** Returns the event of writing this revision, labelled with the given kind. */
        LazyEvent written(Kind kind);

        /** Reads the revision's value, and the height, timestamp and author from its block. */
        Value value() throws IOException;

        /** Returns the value's bytes for the changed-field filter, or null if they are unavailable. */
        default byte @Nullable [] bytesToCompare() throws IOException {
            return value().bytes();
        }
    }

    /** An event whose timestamp and author are read from its block only on demand. */
    public interface LazyEvent {
        /** Reads the event. */
        Event get() throws IOException;
    }

    /**
     * Creates a builder for one record. {@code fromTime} and {@code toTime} are the start and end of the period, in
     * microseconds since the Unix epoch, and determine which revisions have expired.
     */
    public ChangeBuilder(DiffQuery query, long fromTime, long toTime) {
        this.query = query;
        this.field = query.changedField().isEmpty() ? null : ChangedField.parse(query.changedField());
        this.fromTime = fromTime;
        this.toTime = toTime;
        this.meetsConditions = query.where().isBlank();
    }

    /**
     * Adds the record's next older revision.
     *
     * @param inPeriod false if the revision was written before the period began
     * @param erasure the event that erased the revision's value during the period; null if there is none
     */
    public void add(R revision, boolean inPeriod, @Nullable LazyEvent erasure) throws IOException {
        if (!reachedStart()) {
            addRevision(revision, inPeriod);
            newer = inPeriod ? revision : null;
            baseSequence = inPeriod ? -1 : revision.sequence();
        }
        if (erasure != null) {
            afterErased |= after != null && after.sequence() == revision.sequence();
            recordEvent(Kind.ERASED, erasure, null);
        }
    }

    /**
     * Returns whether a revision from before the period has been added. Still older revisions matter only if they were
     * erased during the period.
     */
    public boolean reachedStart() {
        return baseSequence >= 0;
    }

    private void addRevision(R revision, boolean inPeriod) throws IOException {
        long sequence = revision.sequence();
        long expiry = revision.expiresAt();
        boolean present = !revision.isDelete() && (inPeriod || expiry == 0 || expiry > fromTime);
        // A revision that a delete follows did not expire, even if the delete's timestamp is after the expiry time,
        // because only a present key can be deleted.
        boolean expired = present
                && expiry != 0
                && (newer == null
                        ? expiry <= toTime
                        : !newer.isDelete()
                                && expiry <= newer.written(Kind.ADDED).get().timestamp());
        recordNewerEvent(present && !expired ? Kind.CHANGED : Kind.ADDED, revision);
        if (!present) {
            return;
        }
        if (expired) {
            recordEvent(Kind.EXPIRED, () -> new Event(Kind.EXPIRED, sequence, expiry, ""), revision);
        }
        if (newer == null && !expired) {
            after = revision;
        } else if (inPeriod && previous == null) {
            previous = revision;
        }
        before = inPeriod ? null : revision;
        // Evaluate every value, even after a match, so that the counts of missing fields do not depend on the order.
        meetsConditions |= !query.where().isBlank() && revision.matches();
    }

    private void recordNewerEvent(Kind kindIfPut, @Nullable R older) throws IOException {
        R revision = newer;
        if (revision != null) {
            Kind kind = revision.isDelete() ? Kind.DELETED : kindIfPut;
            recordEvent(kind, revision.written(kind), older);
        }
    }

    /**
     * Records an event, and checks it against the query's kinds, authors and changed field.
     *
     * @param older the revision before the event; null if there is none, or it is not known
     */
    private void recordEvent(Kind kind, LazyEvent event, @Nullable R older) throws IOException {
        if (newestKind == null && kind != Kind.ERASED) {
            newestKind = kind;
        }
        if (eventCount++ < RecordChange.EVENTS_MAX) {
            events.add(event);
        }
        if (!query.wants(kind)) {
            return;
        }
        if (query.authors().isEmpty()) {
            matchField(kind, older);
        } else {
            matchAuthor(event.get().author(), kind, older);
        }
    }

    private void matchAuthor(String author, Kind kind, @Nullable R older) throws IOException {
        if (query.authors().stream().anyMatch(Author.parse(author)::matches)) {
            matchField(kind, older);
        } else if (warning == null) {
            String found = JointAuthors.warning(author, query.authors(), "");
            warning = found != null && compareField(kind, older) != Match.UNCHANGED ? found : null;
        }
    }

    private void matchField(Kind kind, @Nullable R older) throws IOException {
        if (match != Match.CHANGED) {
            Match found = compareField(kind, older);
            match = found == Match.UNCHANGED ? match : found;
        }
    }

    private Match compareField(Kind kind, @Nullable R older) throws IOException {
        if (field == null) {
            return Match.CHANGED;
        }
        if (kind == Kind.ADDED || kind == Kind.ERASED) {
            return Match.UNCHANGED;
        }
        byte[] olderValue = older == null ? null : older.bytesToCompare();
        return kind == Kind.CHANGED
                ? field.ofUpdate(olderValue, Objects.requireNonNull(newer).bytesToCompare())
                : field.ofRemoval(olderValue);
    }

    /** Finishes the record after its last revision, and returns whether the record matches the query. */
    public boolean end() throws IOException {
        recordNewerEvent(Kind.ADDED, null);
        return hasWantedEvent() && meetsConditions;
    }

    /**
     * Returns whether one of the record's events matches the query's kinds, authors and changed field. Valid after
     * {@link #end}.
     */
    boolean hasWantedEvent() {
        return match != Match.UNCHANGED;
    }

    /**
     * Returns whether the record passes the changed-field filter only because values could not be compared. Valid after
     * {@link #end}.
     */
    public boolean isUncompared() {
        return match == Match.UNCOMPARED;
    }

    /**
     * Returns a warning if the author filter skipped an event that is attributed to several users or references, and so
     * might have matched. Otherwise returns null. Valid after {@link #end}.
     */
    public @Nullable String warning() {
        return meetsConditions ? warning : null;
    }

    /** Returns the net change to the record over the period. Valid after {@link #end}. */
    public Kind kind() {
        if (newestKind == null || afterErased) {
            return Kind.ERASED;
        }
        return after == null ? newestKind : before == null ? Kind.ADDED : Kind.CHANGED;
    }

    /** Returns the record's revision at the start of the period, or null if the record was absent. */
    public @Nullable R before() {
        return before;
    }

    /** Returns the record's revision at the end of the period, or null if the record was absent. */
    public @Nullable R after() {
        return after;
    }

    /** Reads the retained events and values, and returns the record's change. Valid after {@link #end}. */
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
