package io.blockdb.db.state;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.MemberList;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.BreaksTable;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The recording gaps ("breaks") of an open ledger: the entries of {@code _breaks}, and the pending gaps in the
 * {@link BreaksFile}. Pending gaps have the same effect as written ones. A gap is removed from the file only after its
 * entry is synced, so a crash loses none.
 *
 * <p>Threading: thread-safe.
 */
public final class Breaks {

    private final LedgerState state;
    private final ReadViewFactory views;
    private final BlockInfoCache blocks;
    private final Environment environment;
    private final Path root;
    private final boolean readOnly;

    /**
     * The recording gaps in the {@link BreaksFile}. In a read-only database, the list also keeps the gaps that the
     * writing process has since removed from the file. Modified under this object's monitor.
     */
    private volatile List<Break> stored;

    private volatile Written written = new Written(0, List.of());

    /** Reports the server's authentication mode. Null unless a server has the ledger open. */
    private volatile @Nullable Access access;

    private volatile boolean hasPrincipals;

    /** The entry count up to which {@code _principals} has been checked for a first entry. */
    private volatile long entriesWithoutPrincipals;

    /** Reports whether a server currently accepts unauthenticated writes. */
    @FunctionalInterface
    public interface Access {
        /**
         * Returns the server's current authentication mode, or null while it is unknown. The mode is the result of
         * {@link Breaks#accessOf} for the ledger that stores the principals.
         */
        Break.@Nullable Kind now() throws IOException;
    }

    /** A cached read of {@code _breaks}: all recording gaps among the first {@code entries} entries of the ledger. */
    private record Written(long entries, List<Break> all) {}

    /**
     * Creates the set of recording gaps of a ledger that has just been opened.
     *
     * @param stored the content of the {@link BreaksFile}. It must be read before the ledger is opened, because another
     *     process may be moving gaps from the file into the ledger
     */
    public Breaks(
            LedgerState state,
            ReadViewFactory views,
            BlockInfoCache blocks,
            Path root,
            Options options,
            List<Break> stored) {
        this.state = state;
        this.views = views;
        this.blocks = blocks;
        this.environment = options.environment();
        this.root = root;
        this.readOnly = options.readOnly();
        this.stored = stored;
    }

    /** Returns all recording gaps: those in the ledger in key order, followed by the pending ones. */
    public List<Break> all() throws IOException {
        List<Break> fromFile = stored(); // Read the file first, because gaps move from it into the ledger.
        return fromFile.isEmpty() ? written() : union(written(), fromFile);
    }

    /** Returns the pending recording gaps, which are not in the ledger yet, oldest first. */
    public List<Break> waiting() throws IOException {
        List<Break> fromFile = stored();
        return fromFile.isEmpty() ? fromFile : without(fromFile, written());
    }

    /**
     * Returns whether a write can ignore recording gaps: none is pending, and no server's authentication mode is being
     * watched. This does no I/O.
     */
    public boolean isSettled() {
        return stored.isEmpty() && access == null;
    }

    /**
     * Makes {@link #checkAccess} record a gap whenever the given server starts or stops accepting unauthenticated
     * writes.
     */
    public void watch(Access server) {
        access = server;
    }

    /**
     * Returns the kind of recording gap that describes a server's authentication mode. That is {@code AUTHENTICATED} if
     * the server requires authentication. Otherwise it is {@code UNAUTHENTICATED} if the ledger has principals, and
     * null if the ledger has none.
     */
    public Break.@Nullable Kind accessOf(boolean authenticates) throws IOException {
        if (authenticates) {
            return Break.Kind.AUTHENTICATED;
        }
        long entries = state.entries();
        if (!hasPrincipals
                && state.scanner().next(SystemTables.PRINCIPALS, entriesWithoutPrincipals) < entries
                && state.index().hasEntries(SystemTables.PRINCIPALS)) {
            hasPrincipals = true;
        }
        entriesWithoutPrincipals = entries;
        return hasPrincipals ? Break.Kind.UNAUTHENTICATED : null;
    }

    /**
     * Adds a pending recording gap if the server's authentication mode differs from the last recorded one. It is called
     * before a client's write.
     */
    public void checkAccess() throws IOException {
        Access server = access;
        Break.Kind now = server == null ? null : server.now();
        LedgerPoint head = state.head();
        if (now != null && head != null && now != recordedAccess()) {
            add(List.of(Break.after(now, head, environment.clock().micros())));
        }
    }

    private Break.Kind recordedAccess() throws IOException {
        return all().stream()
                .filter(each -> each.kind() == Break.Kind.UNAUTHENTICATED || each.kind() == Break.Kind.AUTHENTICATED)
                .max(Comparator.comparingLong(Break::blocks).thenComparingLong(Break::at))
                .map(Break::kind)
                .orElse(Break.Kind.AUTHENTICATED);
    }

    /** Returns the possible data losses, such as restores, after which no admin has resumed age-based erasure yet. */
    public List<Break> unresumed() throws IOException {
        List<Break> all = all();
        Set<String> resumed = all.stream()
                .filter(each -> each.kind() == Break.Kind.RESUMED)
                .map(Break::subject)
                .collect(Collectors.toSet());
        return all.stream()
                .filter(each -> each.kind().isLoss() && !resumed.contains(each.key()))
                .toList();
    }

    /**
     * Returns a message that explains why age-based erasure is paused until an admin resumes it, or null if it is not
     * paused.
     */
    public @Nullable String whyErasureWaits() throws IOException {
        return unresumed().stream()
                .min(Comparator.comparingLong(Break::blocks))
                .map(loss -> DutyStatus.WAITS_FOR_ADMIN + ". " + loss.sentence())
                .orElse(null);
    }

    /** Returns whether this ledger was restored from the backup of a cluster, and has not been written to since. */
    public boolean isRestoredFromCluster() throws IOException {
        return waiting().stream().anyMatch(each -> each.kind() == Break.Kind.RESTORED)
                && (state.index().hasEntries(SystemTables.SHARDS)
                        || environment.fileSystem().exists(root.resolve(MemberList.FILE_NAME)));
    }

    /**
     * Durably stores those of the given recording gaps that are new. They stay pending until the next write adds them
     * to the ledger.
     */
    public synchronized void add(List<Break> breaks) throws IOException {
        store(union(stored, without(breaks, written())));
    }

    /** Removes the pending recording gaps that match a predicate, because they have turned out not to be gaps. */
    public synchronized void discard(Predicate<Break> which) throws IOException {
        store(stored.stream().filter(which.negate()).toList());
    }

    /** Removes the recording gaps that are now in the ledger from the {@link BreaksFile}, after syncing the ledger. */
    public synchronized void settle() throws IOException {
        List<Break> stillPending = waiting();
        if (stillPending.size() < stored.size()) {
            state.sync();
            store(stillPending);
        }
    }

    private void store(List<Break> breaks) throws IOException {
        if (!breaks.equals(stored)) {
            state.checkWritable();
            BreaksFile.write(environment.fileSystem(), root, breaks);
            stored = breaks;
        }
    }

    private List<Break> stored() throws IOException {
        if (readOnly) {
            synchronized (this) {
                stored = union(stored, BreaksFile.read(environment.fileSystem(), root));
            }
        }
        return stored;
    }

    /** Returns the recording gaps that are in the ledger. {@code _breaks} is reread only if it may have changed. */
    public List<Break> written() throws IOException {
        if (state.level() < BreaksTable.LEVEL) {
            return List.of();
        }
        Written cached = written;
        long entries = state.entries();
        List<Break> all = cached.all;
        if (state.scanner().next(SystemTables.BREAKS, cached.entries) < entries) {
            all = new ArrayList<>();
            try (KeyCursor cursor = views.now().cursor(SystemTables.BREAKS, KeyRange.all())) {
                while (cursor.next()) {
                    all.add(Break.parse(cursor.value(), blocks.author(cursor.sequence())));
                }
            }
        }
        written = new Written(entries, all);
        return Collections.unmodifiableList(all);
    }

    private static List<Break> union(List<Break> first, List<Break> second) {
        List<Break> both = new ArrayList<>(first);
        both.addAll(without(second, first));
        return List.copyOf(both);
    }

    private static List<Break> without(List<Break> breaks, List<Break> others) {
        return breaks.stream()
                .filter(each -> others.stream().map(Break::key).noneMatch(each.key()::equals))
                .toList();
    }
}
