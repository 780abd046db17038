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
 * The breaks of an open ledger: its entries in {@code _breaks}, and those that wait in the {@link BreaksFile}. Both
 * count alike. A break leaves the file only when its entry is synced, so a crash loses none.
 *
 * <p>Threading: any thread.
 */
public final class Breaks {

    private final LedgerState state;
    private final ReadViewFactory views;
    private final BlockInfoCache blocks;
    private final Environment environment;
    private final Path root;
    private final boolean readOnly;

    /** What the file has, or has had while the database is read-only. Changed under the lock of this object. */
    private volatile List<Break> stored;

    private volatile Written written = new Written(0, List.of());

    /** Null unless a server has the ledger open. */
    private volatile @Nullable Access access;

    private volatile boolean hasPrincipals;

    /** The ledger had no principals when it had this many entries. */
    private volatile long entriesWithoutPrincipals;

    /** How a server takes writes now. */
    @FunctionalInterface
    public interface Access {
        /** As {@link Breaks#accessOf} of the ledger with the principals; null while that is not known. */
        Break.@Nullable Kind now() throws IOException;
    }

    /** The breaks among the first entries of the ledger. */
    private record Written(long entries, List<Break> all) {}

    /** @param stored read before the ledger was opened, because another process may be moving them into it */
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

    /** The written breaks in the order of their keys, and then those that wait. */
    public List<Break> all() throws IOException {
        List<Break> ofFile = stored(); // First, because a break moves from there into the ledger.
        return ofFile.isEmpty() ? written() : union(written(), ofFile);
    }

    /** The breaks that are no entries yet, oldest first. */
    public List<Break> waiting() throws IOException {
        List<Break> ofFile = stored();
        return ofFile.isEmpty() ? ofFile : without(ofFile, written());
    }

    /** Whether a writer has nothing to do about breaks. It reads no file. */
    public boolean isSettled() {
        return stored.isEmpty() && access == null;
    }

    /** From now on, records when writes begin and cease to come without authentication. */
    public void watch(Access server) {
        access = server;
    }

    /**
     * The kind of break that describes a server with this setting. Null if there is nobody whom it could authenticate.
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

    /** A client is about to write. Adds a break if the server's authentication is not what was last recorded. */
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

    /** The losses after which no admin has resumed the background erasure. */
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

    /** Why the background erasure waits for an admin, and what to do; null if it does not. */
    public @Nullable String whyErasureWaits() throws IOException {
        return unresumed().stream()
                .min(Comparator.comparingLong(Break::blocks))
                .map(loss -> DutyStatus.WAITS_FOR_ADMIN + ". " + loss.sentence())
                .orElse(null);
    }

    /** Whether this ledger has had no write since it was restored from the backup of a cluster. */
    public boolean isRestoredFromCluster() throws IOException {
        return waiting().stream().anyMatch(each -> each.kind() == Break.Kind.RESTORED)
                && (state.index().hasEntries(SystemTables.SHARDS)
                        || environment.fileSystem().exists(root.resolve(MemberList.FILE_NAME)));
    }

    /** Stores durably those of some breaks that are new. They wait for the next write. */
    public synchronized void add(List<Break> breaks) throws IOException {
        store(union(stored, without(breaks, written())));
    }

    /** Deletes waiting breaks that have turned out to be none. */
    public synchronized void discard(Predicate<Break> which) throws IOException {
        store(stored.stream().filter(which.negate()).toList());
    }

    /** Takes the breaks that have become entries out of the file. */
    public synchronized void settle() throws IOException {
        List<Break> left = waiting();
        if (left.size() < stored.size()) {
            state.sync();
            store(left);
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

    /** The breaks that are entries. Reads the table again only if it may have changed. */
    public List<Break> written() throws IOException {
        if (state.level() < BreaksTable.LEVEL) {
            return List.of();
        }
        Written known = written;
        long entries = state.entries();
        List<Break> all = known.all;
        if (state.scanner().next(SystemTables.BREAKS, known.entries) < entries) {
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
