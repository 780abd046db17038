package io.blockdb.postgres.setup;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.client.rows.JsonText;
import io.blockdb.postgres.changes.MigrationWatcher;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.ledger.LedgerWriter;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Part;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.records.Takeover;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Publication;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceCatalog;
import io.blockdb.postgres.source.SourceSettings;
import io.blockdb.postgres.source.SourceTable;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Prepares PostgreSQL and BlockDB for streaming, detects gaps and restores since the last run, and stores a position
 * from which the connector can continue.
 */
public record FollowSetup(Source source, LedgerWriter writer, TableAdmission admission, FollowProgress progress) {

    /**
     * Runs the set-up. Afterwards the replication slot exists, and can resume at the stored position.
     *
     * @param repair whether to record any gap instead of throwing, and to compare all tables
     * @param unreadable why the stream could not use the slot; null if it has not tried
     */
    public void prepare(boolean repair, @Nullable String unreadable) throws IOException, SQLException {
        new SourceSettings(source).require();
        Source.Identity identity = source.identity();
        Position position = writer.hasPosition()
                ? writer.position()
                : Position.first(FollowState.first(identity).with(admission.inheritedChoices()));
        String lost = unreadable != null ? unreadable : findLostLog(identity, position, repair);
        Set<String> gaps = new LinkedHashSet<>(lost == null ? List.of() : List.of(lost));
        long lastLoss = Math.max(writer.lastLoss(), position.state().lastLoss());
        if (lastLoss > position.state().lastLoss() && position.lsn() != 0) {
            if (!repair) {
                throw lostRecords(lastLoss);
            }
            gaps.add(lostRecords(lastLoss).problem());
        }
        FollowState bound = takeOver(source, writer, progress, bind(position, identity, lost, unreadable != null));
        if (repair && position.lsn() != 0 && lost == null) {
            SourceCatalog.Reading reading = new SourceCatalog(source).read(bound.oids(bound.followed()));
            gaps.addAll(
                    MigrationWatcher.findGaps(bound, bound.followed(), reading).values());
        }
        Doubt.Cause cause = gaps.isEmpty() ? Doubt.Cause.REPAIR : Doubt.Cause.GAP;
        FollowState state = admit(bound, repair || position.lsn() == 0 ? cause : null, position)
                .with(identity)
                .withLastLoss(lastLoss);
        if (gaps.isEmpty()) {
            writer.store(position.with(state));
        } else if (unreadable != null && isDrainedUpToDrop(position, unreadable)) {
            // The WAL history is unchanged and the gap is already recorded, so the keys of transaction records need no
            // new epoch.
            writer.store(position.restartedAt(0).with(state));
        } else {
            Position start = unreadable != null
                    ? position.restartedAt(0)
                    : lost != null ? resumePosition(identity, position) : position;
            rewindWatermarkToFork(identity, position);
            writer.recordGap(start.with(state), String.join("; ", gaps));
        }
        if (writer.position().lsn() == 0) {
            createSlot();
        }
    }

    /**
     * After a failover, rewinds the watermark to the LSN at which the timelines fork, so that the gap begins there. The
     * promoted standby may have accepted writes while the connector was still reading the former primary.
     */
    private void rewindWatermarkToFork(Source.Identity identity, Position position) throws IOException, SQLException {
        Source.Identity former = position.state().identity();
        if (identity.hasDatabaseOf(former) && identity.timeline() > former.timeline()) {
            long fork = source.endOfTimeline(identity, former);
            if (fork < position.lsn()) {
                writer.takeReachedTimeBackTo(fork);
            }
        }
    }

    /**
     * Returns why the replication slot cannot resume at the position, or null if it can. Unless {@code repair} is set,
     * it throws the reason instead.
     */
    private @Nullable String findLostLog(Source.Identity identity, Position position, boolean repair)
            throws IOException, SQLException {
        try {
            requireLog(source, writer.hasPosition(), identity, position);
            return null;
        } catch (FollowException e) {
            if (!e.isLogLost()) {
                throw e;
            }
            boolean promoted = source.lacksSlot() && isPromoted();
            String lost = e.problem() + (promoted ? " after a promotion to timeline " + identity.timeline() : "");
            if (!repair) {
                throw promoted ? FollowException.lostByPromotion(lost) : e;
            }
            return lost;
        }
    }

    /** Throws if a BlockDB shard may have lost blocks since {@link #prepare}, which requires {@code --repair}. */
    public static void requireRecords(LedgerWriter writer) throws IOException {
        long lastLoss = writer.lastLoss();
        if (lastLoss > writer.state().lastLoss()) {
            throw lostRecords(lastLoss);
        }
    }

    private static FollowException lostRecords(long micros) {
        return FollowException.needsRepair(
                "a shard of BlockDB may have lost records in the restore or recovery of " + TimeText.of(micros));
    }

    /**
     * Returns the stored state with the OIDs and column numbers that its tables have now. These can change when
     * PostgreSQL is restored.
     */
    private FollowState bind(Position position, Source.Identity identity, @Nullable String lost, boolean unreadable)
            throws IOException, SQLException {
        FollowState state = withoutUnusedNumbers(position.state());
        if (!identity.hasDatabaseOf(state.identity())) {
            return rebind(state);
        }
        return lost == null ? state : rebindColumns(state, unreadable || !hasHistory(identity, position));
    }

    /**
     * Adds the tables that the command's options name, and returns the new state.
     *
     * @param restart the cause for which all captured tables must be compared again; null if they need not be
     */
    private FollowState admit(FollowState known, Doubt.@Nullable Cause restart, Position position)
            throws IOException, SQLException {
        boolean fresh = known.schemas().isEmpty()
                && known.select(table -> table.status() != TableState.Status.REMOVED)
                        .isEmpty();
        FollowState state = fresh ? known.withOptions(Set.of(FollowOption.NEW_SECRETS_WAIT)) : known;
        if (restart == null) {
            return admission.admitNamed(state);
        }
        state = admission.admitNamed(republish(state, restart, position));
        return state.with(new SourceCatalog(source).read(List.of()).publication());
    }

    /**
     * Returns whether the slot is unreadable only because the stream has reached the point at which the publication was
     * dropped, and the gap for that drop is already recorded.
     */
    private boolean isDrainedUpToDrop(Position position, String unreadable) {
        return new Publication(source).dropped().problem().equals(unreadable)
                && position.state().isInGap(unreadable);
    }

    /**
     * Returns whether the source is a promoted standby: it is on a later timeline that contains all of the ledger's
     * history, and its publication is intact. This rules out a clone, which stays on the same timeline, and a former
     * primary, which is on an earlier timeline.
     */
    public boolean isPromoted() throws IOException, SQLException {
        if (!writer.hasPosition()) {
            return false;
        }
        FollowState state = writer.state();
        Source.Identity identity = source.identity();
        if (identity.timeline() <= state.identity().timeline() || !hasHistory(identity, writer.position())) {
            return false;
        }
        SourceCatalog.Reading reading = new SourceCatalog(source).read(state.oids(state.followed()));
        return state.publication().isContinuedBy(reading.publication())
                && MigrationWatcher.findGaps(state.with(reading.publication()), state.followed(), reading)
                        .isEmpty();
    }

    /**
     * Throws unless the replication slot can resume at a position. The connector always stores a position before it
     * creates the slot, so a slot is also rejected if the ledger has no position.
     *
     * @param stored whether the ledger has a position
     */
    public static void requireLog(Source source, boolean stored, Source.Identity identity, Position position)
            throws IOException, SQLException {
        if (!stored && source.slot() != null) {
            throw FollowException.lostLog("the slot " + source.name().inSource()
                    + " exists, but this ledger has never read it (a second ledger needs its own --name)");
        }
        if (position.lsn() != 0) {
            source.requireHistory(identity, position.state().identity(), position.lsn());
            source.requireSlot(source.name().inSource(), position.lsn());
            new Publication(source).requireSame(position.state().publication());
        } else if (!position.state().followed().isEmpty()
                && identity.hasDatabaseOf(position.state().identity())) {
            // The connector stopped between recording a gap and creating the new slot. Check the timeline, so that the
            // slot is not created on a former primary.
            source.requireHistory(identity, position.state().identity(), 0);
        }
    }

    /**
     * Upgrades a stored state of release 0.3.0, and records that in the ledger. Any other state is returned unchanged.
     */
    public static FollowState takeOver(Source source, LedgerWriter writer, FollowProgress progress, FollowState state)
            throws IOException, SQLException {
        if (!state.legacy()) {
            return state;
        }
        writer.record(Takeover.convert(source, state), Part.TAKEOVER, Map.of("from", JsonText.quote("0.3.0")));
        progress.note("took over from release 0.3.0, which cannot continue this ledger any more");
        return writer.state();
    }

    /**
     * Removes from each column selection the column numbers that its table has not assigned yet. Release 0.4.0 could
     * keep such numbers across a restore. Tables in doubt are skipped, because their selection may be newer than their
     * stored definition.
     */
    private static FollowState withoutUnusedNumbers(FollowState state) {
        Map<TableName, TableState> corrected = new TreeMap<>();
        for (TableName name : state.select(table -> table.doubt() == null)) {
            TableState table = state.table(name);
            corrected.put(
                    name, table.with(table.choice().upTo(table.definition().lastNumber())));
        }
        return state.with(corrected);
    }

    /**
     * Finds the state's tables in another PostgreSQL database, by name and, for renamed tables, by OID.
     * {@code pg_upgrade} keeps OIDs, but a restored dump keeps only names. After such a restore, an old OID may belong
     * to any table, and a table that has its old OID by chance may have other column numbers.
     */
    private FollowState rebind(FollowState state) throws IOException, SQLException {
        SourceCatalog catalog = new SourceCatalog(source);
        // Match captured tables first, because a captured table may have taken the name of a removed table.
        List<TableName> sought = new ArrayList<>(state.followed());
        sought.addAll(state.select(table -> table.status() == TableState.Status.REMOVED));
        Map<String, Long> named = catalog.resolve(
                sought.stream().map(name -> state.table(name).sourceName()).toList());
        Map<Long, SourceTable> byName =
                new HashMap<>(catalog.read(named.values()).tables());
        Map<Long, SourceTable> byOid =
                new HashMap<>(catalog.read(state.oids(sought)).tables());
        byOid.keySet().removeAll(byName.keySet());
        Map<TableName, TableState> rebound = new TreeMap<>();
        for (TableName name : sought) {
            TableState table = state.table(name);
            SourceTable found = byName.remove(named.getOrDefault(table.sourceName(), TableState.NO_OID));
            SourceTable same = byOid.remove(table.oid());
            boolean renamed = found == null
                    && same != null
                    && (same.membership() != 0) == (table.status() == TableState.Status.FOLLOWED)
                    && same.definition().resembles(table.definition());
            rebound.put(name, restore(table, renamed ? same : found));
        }
        state.select(table -> table.status() == TableState.Status.DROPPED)
                .forEach(name -> rebound.put(name, state.table(name).restoredAs(null)));
        return state.with(rebound);
    }

    /**
     * Matches column selections to their columns again, by name, after the database was restored to an earlier time.
     * Such a restore keeps table OIDs, but the numbers of the columns that it lost can be assigned to other columns.
     *
     * @param rewound whether the WAL history shows such a restore. Otherwise only tables whose highest column number
     *     has decreased are matched again
     */
    private FollowState rebindColumns(FollowState state, boolean rewound) throws IOException, SQLException {
        List<TableName> chosen = state.select(table ->
                table.status() != TableState.Status.DROPPED && !table.choice().isAll());
        Map<Long, SourceTable> tables =
                new SourceCatalog(source).read(state.oids(chosen)).tables();
        Map<TableName, TableState> rebound = new TreeMap<>();
        for (TableName name : chosen) {
            TableState table = state.table(name);
            SourceTable found = tables.get(table.oid());
            if (found != null
                    && (rewound
                            || found.definition().lastNumber()
                                    < table.definition().lastNumber())) {
                rebound.put(name, restore(table, found));
            }
        }
        return state.with(rebound);
    }

    private TableState restore(TableState table, @Nullable SourceTable found) {
        TableState restored = table.restoredAs(found);
        if (found != null && restored.status() == TableState.Status.FOLLOWED) {
            // Compare the columns by name, because they may have other numbers even if the table has the same OID.
            TableState unbound = table.restoredAs(null);
            progress.warnOfLostColumns(unbound, found, restored.choice(), Set.of());
        }
        return restored;
    }

    /**
     * Corrects the publication so that it has all captured tables and the right options, and puts all these tables in
     * doubt.
     */
    private FollowState republish(FollowState state, Doubt.Cause cause, Position position)
            throws IOException, SQLException {
        SourceCatalog catalog = new SourceCatalog(source);
        List<TableName> followed = state.followed();
        Collection<SourceTable> tables =
                catalog.read(state.oids(followed)).tables().values();
        for (SourceTable table : tables) {
            if (table.membership() == 0 && table.problem() != null) {
                throw table.problem();
            }
        }
        // The slot needs the publication even if no table can be captured at present.
        if (!state.select(table -> table.status() != TableState.Status.REMOVED).isEmpty()) {
            new Publication(source).publish(tables, List.of(), true);
        }
        Map<Long, SourceTable> published = catalog.read(state.oids(followed)).tables();
        Map<TableName, TableState> doubted = new TreeMap<>();
        for (TableName name : followed) {
            TableState table = state.table(name).doubted(cause, MigrationWatcher.since(position));
            SourceTable found = published.get(table.oid());
            doubted.put(name, found == null ? table : table.boundTo(table.oids(), found.membership()));
        }
        return state.with(doubted);
    }

    /**
     * Returns the position at which to resume after a gap. A slot at or beyond the position is kept, because it has
     * changes that the ledger lacks, with their users. A slot that is behind the position in another WAL history would
     * repeat changes, and is replaced.
     */
    private Position resumePosition(Source.Identity identity, Position position) throws SQLException {
        Source.Slot slot = source.slot();
        if (slot == null || slot.lost() || slot.confirmed() == 0) {
            return position.restartedAt(0);
        } else if (slot.confirmed() > position.lsn()) {
            return position.restartedAt(slot.confirmed());
        } else if (slot.confirmed() == position.lsn()) {
            return position;
        }
        return hasHistory(identity, position) ? position : position.restartedAt(0);
    }

    private boolean hasHistory(Source.Identity identity, Position position) throws SQLException {
        try {
            source.requireHistory(identity, position.state().identity(), position.lsn());
            return true;
        } catch (FollowException otherHistory) {
            return false;
        }
    }

    private void createSlot() throws IOException, SQLException {
        // Drop any existing slot. The ledger needs nothing from it: either its creation was interrupted, or a repair
        // has abandoned it.
        source.dropSlot();
        writer.store(writer.position().advancedTo(SourceSnapshot.createSlot(source, progress)));
        progress.watchSlot(source);
    }
}
