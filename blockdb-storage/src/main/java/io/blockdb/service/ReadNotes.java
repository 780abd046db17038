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
 * Why the answer to a historical read may lack something, as sentences for the reader. {@link Finder} makes
 * them, and each interface shows them in one place.
 *
 * @param expiry that records have expired since the point in time that was read, and are left out
 * @param breaks the recording gaps, in which changes or their authors may not have reached the ledger
 */
public record ReadNotes(List<String> expiry, List<String> breaks) {
    public static final ReadNotes NONE = new ReadNotes(List.of(), List.of());

    public boolean isEmpty() {
        return expiry.isEmpty() && breaks.isEmpty();
    }

    /** The sentences of both kinds. */
    public List<String> all() {
        return Stream.concat(expiry.stream(), breaks.stream()).toList();
    }

    /** The message of an error, followed by all sentences. */
    public String after(String message) {
        return isEmpty() ? message : message + ". " + String.join(" ", all());
    }

    /**
     * Finds the {@link ReadNotes} of a read. A state of the present has none, and costs nothing here. All other calls
     * may block. A failure becomes a note, so that the read itself still succeeds.
     *
     * <p>Clients pin reads of the present to a cut, so a server does little for a state at a cut: it compares fewer
     * keys, and does not look for breaks. The command line passes a cut only if its user has given one.
     *
     * <p>Threading: any thread.
     */
    public static final class Finder {
        /** A note is not worth reading a large table again. Beyond this many keys, it says what may be left out. */
        private static final int KEYS_COMPARED_MAX = 1_000;

        private static final int KEYS_COMPARED_AT_CUT_MAX = 100;

        /** What a search for expired records has found. The sentence takes the option that shows them. */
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
         * The caller must send the notes only beside the answer of {@code guarded}, which has checked the right to the
         * table.
         *
         * @param unguarded is searched for expired records. That shows no record, so it is not for the read audit log
         */
        public static Finder forServer(Store guarded, Store unguarded) {
            return new Finder(guarded, unguarded, true);
        }

        /** For a get. */
        public ReadNotes ofKey(TableName table, ReadPoint at, byte[] key, boolean found) {
            return ofState(
                    table,
                    at.only(table, key),
                    () -> found ? Expired.NONE : among(table, at, List.of(key), Expired.THE_RECORD));
        }

        /** For a read of several keys, of which some were not found. */
        public ReadNotes ofKeys(TableName table, ReadPoint at, List<byte[]> absent) {
            return ofState(table, at, () -> among(table, at, absent, Expired.SOME));
        }

        /** For a scan, a search or a count. */
        public ReadNotes ofRange(TableName table, ReadPoint at, KeyRange range) {
            return ofState(table, at, () -> within(table, at, range, keysComparedMax(at)));
        }

        /**
         * For an export. It reads every value and is kept as a record, so all its keys are worth comparing.
         *
         * @param table null for all tables
         */
        public ReadNotes ofExport(@Nullable TableName table, ReadPoint at, KeyRange range) {
            return ofState(table, at, () -> within(table, at, range, Long.MAX_VALUE));
        }

        /**
         * For a history, a diff or an activity log, which leave out no expired record. The parameters are those of
         * {@link Store#breakWarnings}.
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
            long left = keysMax;
            for (TableName table : tablesWithExpiry(only, at)) {
                StoreScan keys = new StoreScan(table, range, EntryDetail.KEY, false, false, keysComparedMax(at) + 1);
                try (ScanCursor all = read(at.sinceExpired(true)).scan(keys);
                        ScanCursor shown = read(at).scan(keys)) {
                    while (all.next()) {
                        if (!shown.next() || !Arrays.equals(all.key(), shown.key())) {
                            return Expired.SOME;
                        }
                        if (--left < 0) {
                            return Expired.UNKNOWN;
                        }
                    }
                }
            }
            return Expired.NONE;
        }

        /** Only the records of versioned tables can expire. */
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

        /** A member has a cut or refuses it, so it need not ask the leader again. */
        private StoreSnapshot read(ReadPoint at) throws IOException {
            return Task.await(searched.read(mayBePinned(at) ? at.consistency(Consistency.EVENTUAL, 0) : at));
        }
    }
}
