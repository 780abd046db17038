package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Warnings for the user that the result of a historical read may be incomplete. {@link Finder} produces them, and each
 * interface displays them in one place.
 *
 * @param expiry sentences saying that records are omitted because they have expired since the point in time that was
 *     read
 * @param breaks sentences about recording gaps, in which changes or their authors may not have reached the ledger
 */
public record ReadNotes(List<String> expiry, List<String> breaks) {
    public static final ReadNotes NONE = new ReadNotes(List.of(), List.of());

    public boolean isEmpty() {
        return expiry.isEmpty() && breaks.isEmpty();
    }

    /** Returns the warnings about expiry, followed by those about recording gaps. */
    public List<String> all() {
        return Stream.concat(expiry.stream(), breaks.stream()).toList();
    }

    /** Returns an error message with all warnings appended. */
    public String after(String message) {
        return isEmpty() ? message : message + ". " + String.join(" ", all());
    }

    /**
     * Computes the {@link ReadNotes} for a read. A read of the current state gets no notes, and costs nothing here. For
     * any other read, the methods may block. A failure becomes a warning, so that the read itself still succeeds.
     *
     * <p>Clients also use a cut (explicit block heights) to pin ordinary reads of the current state, which must stay
     * cheap. A server therefore does less work for a read at a cut: it compares fewer keys, and does not look for
     * recording gaps. The command line does the full work, because it passes a cut only if its user supplied one.
     *
     * <p>Threading: thread-safe.
     */
    public static final class Finder {
        /**
         * The maximum number of keys checked for expiry, because a warning does not justify rereading a large table.
         * Beyond this limit, the warning says only that records may be missing.
         */
        private static final int KEYS_COMPARED_MAX = 1_000;

        private static final int KEYS_COMPARED_AT_CUT_MAX = 100;

        /**
         * The result of a search for expired records, with its warning. The warning's {@code %s} stands for the option
         * that includes those records.
         */
        private enum Expired {
            NONE(""),
            THE_RECORD("the record existed then, but has expired since: %s includes it"),
            SOME("some records have expired since then, and are left out: %s includes them"),
            UNKNOWN("if records have expired since then, they are left out: %s includes them");

            private final String sentence;

            Expired(String sentence) {
                this.sentence = sentence;
            }
        }

        private final Store store;
        private final Store searched;
        private final boolean inServer;

        private Finder(Store store, Store searched, boolean inServer) {
            this.store = store;
            this.searched = searched;
            this.inServer = inServer;
        }

        public static Finder forCommandLine(Store store) {
            return new Finder(store, store, false);
        }

        /**
         * Creates a finder for a server. The finder's search checks no permissions, so send its warnings only after
         * {@code guarded} has allowed the read itself.
         *
         * @param unguarded the store that is searched for expired records. That search reveals no record, so it
         *     bypasses the read audit log
         */
        public static Finder forServer(Store guarded, Store unguarded) {
            return new Finder(guarded, unguarded, true);
        }

        /** Returns the warnings for a get of one key. */
        public ReadNotes ofKey(TableName table, ReadPoint at, byte[] key, boolean found) {
            return ofState(
                    table,
                    at.only(table, key),
                    () -> found ? Expired.NONE : among(table, at, List.of(key), Expired.THE_RECORD));
        }

        /** Returns the warnings for a read of several keys, given the keys that were not found. */
        public ReadNotes ofKeys(TableName table, ReadPoint at, List<byte[]> absent) {
            return ofState(table, at, () -> among(table, at, absent, Expired.SOME));
        }

        /** Returns the warnings for a scan, search or count over a key range. */
        public ReadNotes ofRange(TableName table, ReadPoint at, KeyRange range) {
            return ofState(table, at, () -> within(table, at, range, keysComparedMax(at)));
        }

        /**
         * Returns the warnings for an export. An export reads every value anyway, and is kept for reference, so all its
         * keys are checked for expiry.
         *
         * @param table the exported table; null for all tables
         */
        public ReadNotes ofExport(@Nullable TableName table, ReadPoint at, KeyRange range) {
            return ofState(table, at, () -> within(table, at, range, Long.MAX_VALUE));
        }

        /**
         * Returns the warnings for a history, a diff or an activity log. These omit no expired records, so only
         * recording gaps are reported. The parameters are those of {@link Store#breakWarnings}.
         */
        public ReadNotes ofChanges(@Nullable TableName table, @Nullable ReadPoint from, ReadPoint to) {
            return new ReadNotes(List.of(), breaks(table, from, to));
        }

        private ReadNotes ofState(@Nullable TableName table, ReadPoint at, Task<Expired> search) {
            if (at.isPresent()) {
                return ReadNotes.NONE;
            }
            Expired expired;
            try {
                expired = at.sinceExpired() ? Expired.NONE : search.run();
            } catch (IOException | StoreException | IllegalArgumentException e) {
                expired = Expired.UNKNOWN;
            }
            return new ReadNotes(
                    expired == Expired.NONE ? List.of() : List.of(sentence(expired)),
                    mayBePinned(at) ? List.of() : breaks(table, null, at));
        }

        private String sentence(Expired expired) {
            String text = expired.sentence.formatted(inServer ? "since_expired" : "--since-expired");
            return inServer ? Character.toUpperCase(text.charAt(0)) + text.substring(1) + "." : text;
        }

        private List<String> breaks(@Nullable TableName table, @Nullable ReadPoint from, ReadPoint to) {
            try {
                return store.breakWarnings(table, from, to);
            } catch (IOException | StoreException | IllegalArgumentException e) {
                return List.of("Changes may be missing: the recording gaps of this period cannot be read ("
                        + ErrorCode.of(e) + "). Ask again later.");
            }
        }

        private Expired among(TableName table, ReadPoint at, List<byte[]> absent, Expired ifFound) throws IOException {
            if (absent.isEmpty()) {
                return Expired.NONE;
            }
            if (absent.size() > keysComparedMax(at)) {
                return tablesWithExpiry(table, at).isEmpty() ? Expired.NONE : Expired.UNKNOWN;
            }
            StoreSnapshot asItWas = read(at.only(table, absent).sinceExpired(true));
            for (byte[] key : absent) {
                if (asItWas.get(table, key, EntryDetail.VALUE) != null) {
                    return ifFound;
                }
            }
            return Expired.NONE;
        }

        private Expired within(@Nullable TableName only, ReadPoint at, KeyRange range, long keysMax)
                throws IOException {
            long remainingKeys = keysMax;
            for (TableName table : tablesWithExpiry(only, at)) {
                StoreScan keys = new StoreScan(table, range, EntryDetail.KEY, false, false, keysComparedMax(at) + 1);
                try (ScanCursor all = read(at.sinceExpired(true)).scan(keys);
                        ScanCursor shown = read(at).scan(keys)) {
                    while (all.next()) {
                        if (!shown.next() || !Arrays.equals(all.key(), shown.key())) {
                            return Expired.SOME;
                        }
                        if (--remainingKeys < 0) {
                            return Expired.UNKNOWN;
                        }
                    }
                }
            }
            return Expired.NONE;
        }

        /**
         * Returns the tables whose records can expire, which are the versioned ones.
         *
         * @param only the one table to consider; null for all tables
         */
        private List<TableName> tablesWithExpiry(@Nullable TableName only, ReadPoint at) throws IOException {
            List<TableInfo> tables = only != null && searched instanceof HostedStore hosted
                    ? List.of(hosted.table(only))
                    : read(at).tables(false).stream()
                            .map(StoreSnapshot.Table::info)
                            .toList();
            return tables.stream()
                    .filter(info -> info.policy() == TablePolicy.VERSIONED)
                    .map(TableInfo::name)
                    .filter(name -> only == null || name.equals(only))
                    .toList();
        }

        private boolean mayBePinned(ReadPoint at) {
            return inServer && !at.isTime();
        }

        private int keysComparedMax(ReadPoint at) {
            return mayBePinned(at) ? KEYS_COMPARED_AT_CUT_MAX : KEYS_COMPARED_MAX;
        }

        /**
         * Opens a snapshot for the expiry check. A server reads at a cut with eventual consistency, which saves a round
         * trip to the leader. That is safe because a member that lacks the cut's blocks rejects the read.
         */
        private StoreSnapshot read(ReadPoint at) throws IOException {
            return Task.await(searched.read(mayBePinned(at) ? at.consistency(Consistency.EVENTUAL, 0) : at));
        }
    }
}
