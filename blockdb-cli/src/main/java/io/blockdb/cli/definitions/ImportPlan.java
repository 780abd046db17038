package io.blockdb.cli.definitions;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.access.Account;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.proof.Checkpoint;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.TableDefinitions;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Plans an import with definitions, by comparing a file's definitions with the target database. The result is the
 * missing writes, and the conflicts that prevent the import. Planning writes nothing.
 *
 * <p>An import begins by writing a marker: a released legal hold whose name identifies the file and the admin. If the
 * marker is absent, all of the file's tables must be new. If the marker is present, the plan resumes an interrupted
 * import. It then writes only definitions that the ledger has never had, so that no later change by an admin is undone.
 *
 * <p>Threading: not thread-safe.
 */
public final class ImportPlan {
    /** The ledger's limit on the number of active legal holds. */
    private static final int HOLDS_MAX = 1000;

    /** The key in the system table {@code _rules} that stores whether implicit tables are allowed. */
    private static final String IMPLICIT = "_implicit";

    /** The phases of an import, in execution order. Each {@link Step} belongs to one phase. */
    public enum Phase {
        /**
         * Writes the marker that shows that the import has begun, records the exported database's checkpoints, and
         * creates the empty tables.
         */
        TABLES,
        HOLDS,
        /** Sets the tables' constraints and retention periods, and enables state proofs. */
        PROPERTIES,
        /** Creates the secondary indexes. This precedes all records, because a unique index needs an empty table. */
        INDEXES,
        /**
         * Runs between the file's two sections of records. It switches each table of the first section to the
         * erasability that the file defines.
         */
        ALTERS,
        /**
         * Runs after all records. It applies the settings that would have rejected some records, and then the grants.
         */
        END
    }

    /** One step of an import: a write to the target database, or a few writes that belong together. */
    public interface Step {
        void take(Database db) throws IOException;
    }

    private final DefinitionsFile file;
    private final Definitions definitions;
    private final TargetState target;
    private final long importedOffset;

    /**
     * The sequence of the newest entry of the legal hold that marks this import as begun; -1 if the import has not
     * begun.
     */
    private final long markerSequence;

    private final Map<Phase, List<Step>> steps = new EnumMap<>(Phase.class);
    private final Set<String> conflicts = new LinkedHashSet<>();
    private final Set<String> keptChanges = new LinkedHashSet<>();

    /** The tables of the target database that the file does not define. */
    private final Set<TableName> otherTables;

    /**
     * Plans an import.
     *
     * @param id 32 hex digits that identify the file and the admin
     * @param importedOffset the byte offset in the file up to which the records have already been written
     */
    public ImportPlan(DefinitionsFile file, TargetState target, String id, long importedOffset) throws IOException {
        this.file = file;
        this.definitions = file.definitions();
        this.target = target;
        this.importedOffset = importedOffset;
        this.otherTables = new TreeSet<>(target.tables().keySet());
        definitions.tables().forEach(table -> otherTables.remove(table.name()));
        String marker = "import-" + id;
        SystemEntry found = target.entries(SystemEntry.HOLDS).get(marker);
        this.markerSequence = found == null ? -1 : found.sequence();

        checkClock();
        planFeatureVersion();
        if (found == null || found.isActive()) {
            planRecord(marker, "An import with definitions has begun");
        }
        for (Checkpoint checkpoint : file.source().checkpoints()) {
            SystemEntry recorded = target.entries(SystemEntry.HOLDS).get(PreviousLedgers.key(checkpoint));
            if (recorded == null || recorded.isActive() || !isSinceBegin(recorded)) {
                planRecord(PreviousLedgers.key(checkpoint), checkpoint.note());
            }
        }
        planTables();
        planHolds();
        planIndexes();
        planImplicitTables();
        planGrants();
    }

    /** Returns the steps of a phase that remain to be run, in order. */
    public List<Step> steps(Phase phase) {
        return steps.getOrDefault(phase, List.of());
    }

    /** Returns one sentence for each conflict that prevents the import; empty if it may proceed. */
    public List<String> conflicts() {
        return List.copyOf(conflicts);
    }

    /**
     * Returns one sentence for each change that an admin has made since the import began, and that the import leaves in
     * place.
     */
    public List<String> keptChanges() {
        return List.copyOf(keptChanges);
    }

    /** Returns whether an earlier run has begun this import. */
    public boolean isBegun() {
        return markerSequence >= 0;
    }

    /** Returns whether all definitions and all unexpired records have been written. */
    public boolean isComplete() {
        return steps.isEmpty()
                && !file.earlier().hasRecordsAfter(importedOffset)
                && !file.later().hasRecordsAfter(importedOffset);
    }

    private boolean isSinceBegin(SystemEntry entry) {
        return isBegun() && entry.sequence() > markerSequence;
    }

    private void add(Phase phase, Step step) {
        steps.computeIfAbsent(phase, unused -> new ArrayList<>()).add(step);
    }

    private void define(Phase phase, Operation definition) {
        add(phase, db -> db.define(List.of(definition)));
    }

    /**
     * Adds a conflict if the file has retention periods and the target's clock is earlier than the export. The periods
     * restart at the import, so they would end too early once the clock is corrected.
     */
    private void checkClock() {
        if (target.time() < file.source().time()
                && definitions.tables().stream().anyMatch(Definitions.Table::hasRetention)) {
            conflicts.add("the time of this database is %s, which is before the export at %s, so periods could end too"
                            .formatted(
                                    instant(target.time()),
                                    instant(file.source().time()))
                    + " early: correct the clock, or wait");
        }
    }

    private static Instant instant(long micros) {
        return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
    }

    /**
     * Makes the import's first write require the highest feature version that the file needs, so that an outdated
     * server or member rejects the import before anything else is written.
     *
     * <p>Normally the first write is the legal hold that marks the import as begun. Every release with legal holds
     * supports all other definitions, except the system table {@code _rules}. If the file needs that table, this method
     * plans an entry of {@code _rules} with the default value as the first write.
     */
    private void planFeatureVersion() {
        boolean needsRules = !definitions.implicitTables()
                || definitions.tables().stream().anyMatch(table -> !table.rule().isEmpty());
        if (needsRules && target.entries(SystemEntry.RULES).isEmpty()) {
            define(Phase.TABLES, new Operation.SetImplicitTables(true));
        }
    }

    /**
     * Plans to store a string in {@code _holds}, as the reason of a legal hold. The hold is released at once, so it
     * protects nothing and does not count towards the limit on holds.
     */
    private void planRecord(String name, String text) throws IOException {
        SystemEntry found = target.entries(SystemEntry.HOLDS).get(name);
        if (found == null || !found.isActive()) {
            define(Phase.TABLES, new Operation.PlaceHold(name, TableName.DEFAULT, name.getBytes(UTF_8), text));
        }
        define(Phase.TABLES, new Operation.ReleaseHold(name, text));
    }

    private void planTables() throws IOException {
        Set<TableName> named = new HashSet<>();
        definitions.holds().forEach(hold -> named.add(hold.table()));
        definitions.indexes().forEach(index -> named.add(index.table()));
        boolean implicit = allowsImplicitTables();
        for (Definitions.Table table : definitions.tables()) {
            StoreSnapshot.Table existing = target.tables().get(table.name());
            if (existing != null && !isBegun()) {
                conflicts.add(
                        "table '" + table.name() + "' exists, and definitions go only into new tables. To continue"
                                + " an import, repeat it with the same file as the same principal");
                continue;
            }
            // An implicit table stays implicit, unless a definition or the target database requires it to be created
            // explicitly.
            boolean needed = named.contains(table.name()) || table.hasProperties() || (!implicit && existing == null);
            boolean created = table.info().declared()
                    || file.earlier().tables().contains(table.name())
                    || (needed && !table.name().equals(TableName.DEFAULT));
            planTable(table, existing == null ? null : existing.info(), created);
        }
    }

    /**
     * Plans the creation and the settings of one table.
     *
     * @param existing the table in the target database, or null if there is none
     * @param created whether the table must be created explicitly
     */
    private void planTable(Definitions.Table table, @Nullable TableInfo existing, boolean created) throws IOException {
        TableName name = table.name();
        TableInfo wanted = table.info();
        // Records that predate a change of erasability are imported under the old setting, and the table is altered
        // afterwards.
        boolean alters = file.earlier().tables().contains(name)
                && (existing == null
                        || file.earlier().hasRecordsAfter(importedOffset)
                        || target.history(SystemEntry.TABLES, name.toString()).size() == 1);
        boolean erasable = wanted.erasable() != alters;
        if (existing == null) {
            if (created) {
                define(Phase.TABLES, new Operation.CreateTable(name, wanted.policy(), erasable));
            }
        } else if (existing.policy() != wanted.policy()
                || existing.erasable() != erasable
                || (created && !existing.declared())) {
            mustBeAsInFile("the policy or --erasable of table '" + name + "'");
        }
        // Only an erasable table can have erase_after. So if the table's erasability will be altered, set that period
        // in the same write.
        RetentionRule retention =
                alters ? new RetentionRule(table.retention().keep(), Duration.ZERO) : table.retention();
        planProperties(table, retention);
        if (alters) {
            List<Operation> alter = TableDefinitions.alter(
                    name, wanted.erasable(), null, orNull(table.retention().eraseAfter()), null, null);
            add(Phase.ALTERS, db -> db.define(alter));
        }
    }

    private void planProperties(Definitions.Table table, RetentionRule retention) throws IOException {
        TableName name = table.name();
        SystemEntry periods = target.entries(SystemEntry.RETENTION).get(name.toString());
        if (periods != null && erasesEarlier(periods.fields(), retention)) {
            mustBeAsInFile("the retention of table '" + name + "'");
        }
        SystemEntry rule = target.entries(SystemEntry.RULES).get(name.toString());
        if (rule != null && !rule.fields().text("require").equals(table.rule())) {
            changed("the rule of table '" + name + "'");
        }
        boolean setsPeriods = periods == null && !retention.equals(RetentionRule.NONE);
        boolean proves = table.proved() && !target.entries(SystemEntry.STATE).containsKey(name.toString());
        boolean setsRule = rule == null && !table.rule().isEmpty();
        // A constraint applies only to later puts. If some records violate it, set it after all records are imported.
        if (setsRule && file.violations().containsKey(name)) {
            define(Phase.END, new Operation.SetRule(name, table.rule()));
            setsRule = false;
        }
        if (setsPeriods || proves || setsRule) {
            List<Operation> alter = TableDefinitions.alter(
                    name,
                    null,
                    setsPeriods ? orNull(retention.keep()) : null,
                    setsPeriods ? orNull(retention.eraseAfter()) : null,
                    proves ? true : null,
                    setsRule ? table.rule() : null);
            add(Phase.PROPERTIES, db -> db.define(alter));
        }
    }

    private static @Nullable Duration orNull(Duration period) {
        return period.isZero() ? null : period;
    }

    /**
     * Returns whether the periods in an entry of {@code _retention} allow a value to be erased earlier than the given
     * rule does.
     */
    private static boolean erasesEarlier(ResponseFields periods, RetentionRule rule) throws IOException {
        long eraseAfter = periods.number("erase_after");
        return periods.number("keep") < rule.keep().toSeconds()
                || (eraseAfter != 0
                        && (rule.eraseAfter().isZero()
                                || eraseAfter < rule.eraseAfter().toSeconds()));
    }

    /**
     * Adds a conflict for a setting that differs from the file. This is for differences that the import cannot
     * tolerate, such as in the settings that determine when the remaining records can be erased.
     */
    private void mustBeAsInFile(String what) {
        conflicts.add(what + " is not as in the file"
                + (isBegun()
                        ? ": it was changed after the import began. Records are imported only while 'table alter' has set it as in the file"
                        : ""));
    }

    private void changed(String what) {
        if (isBegun()) {
            keep(what + " was changed");
        } else {
            mustBeAsInFile(what);
        }
    }

    private void keep(String change) {
        keptChanges.add(change + " after the import began, and that change is kept");
    }

    private void planHolds() throws IOException {
        Map<String, SystemEntry> holds = target.entries(SystemEntry.HOLDS);
        for (Operation.PlaceHold hold : definitions.holds()) {
            SystemEntry found = holds.get(hold.name());
            if (found == null || !(found.isActive() || isSinceBegin(found))) {
                define(Phase.HOLDS, hold);
            } else if (!found.isActive()) {
                keep("hold '" + hold.name() + "' was released");
            } else if (!found.fields().text("table").equals(hold.table().toString())
                    || !found.fields().text("prefix").equals(Base64.getEncoder().encodeToString(hold.prefix()))) {
                conflicts.add("hold '" + hold.name() + "' already exists here for other keys: rename it in the file");
            }
        }
        int activeHolds = 0;
        for (SystemEntry hold : holds.values()) {
            activeHolds += hold.isActive() ? 1 : 0;
        }
        // Skip the limit check when resuming. An interrupted run may have left the import's marker hold active, but
        // that hold is released before the file's holds are placed.
        int needed = isBegun() ? 0 : Math.max(1, steps(Phase.HOLDS).size());
        if (activeHolds + needed > HOLDS_MAX) {
            conflicts.add("%s already exist here, and the import needs %s more, but the limit is %s"
                    .formatted(
                            CountFormat.format(activeHolds, "hold"),
                            CountFormat.format(needed),
                            CountFormat.format(HOLDS_MAX)));
        }
    }

    private void planIndexes() throws IOException {
        for (Operation.CreateIndex index : definitions.indexes()) {
            String what = "index '" + index.name() + "' of table '" + index.table() + "'";
            SystemEntry found = target.entries(SystemEntry.INDEXES).get(index.table() + "/" + index.name());
            if (index.unique() && target.sharded()) {
                conflicts.add(what + " is unique, and shards have no unique indexes. To do without, set \"unique\""
                        + " to false in its line of the file");
            } else if (found == null) {
                define(Phase.INDEXES, index);
            } else if (!found.isActive()
                    || !found.fields().text("fields").equals(index.fields())
                    || found.fields().isTrue("unique") != index.unique()) {
                changed(what);
            }
        }
    }

    private boolean allowsImplicitTables() throws IOException {
        SystemEntry entry = target.entries(SystemEntry.RULES).get(IMPLICIT);
        return entry == null || entry.fields().isTrue("allowed");
    }

    private void planImplicitTables() throws IOException {
        if (definitions.implicitTables() || !allowsImplicitTables()) {
            return;
        }
        for (SystemEntry entry : target.history(SystemEntry.RULES, IMPLICIT)) {
            if (isSinceBegin(entry) && !entry.fields().isTrue("allowed")) {
                changed("'table implicit'");
                return;
            }
        }
        target.tables().values().stream()
                .map(StoreSnapshot.Table::info)
                .filter(table -> !table.declared() && !table.name().equals(TableName.DEFAULT))
                .filter(table -> otherTables.contains(table.name()))
                .findFirst()
                .ifPresent(table -> conflicts.add("the file switches implicit tables off, which would stop the writes"
                        + " to table '" + table.name() + "': create that table first"));
        define(Phase.END, new Operation.SetImplicitTables(false));
    }

    private void planGrants() throws IOException {
        Map<Object, Principal> principals = new HashMap<>();
        for (Account account : target.accounts()) {
            if (account.principal().active()) {
                principals.put(Definitions.Granted.principal(account), account.principal());
            }
        }
        Map<Principal, Set<Grant>> missing = new LinkedHashMap<>();
        for (Definitions.Granted granted : definitions.grants()) {
            Principal principal = principals.get(granted.principal());
            TableName table = granted.grant().table();
            if (principal == null) {
                conflicts.add(granted.who() + " does not exist here: add it with 'auth add-principal', or delete its"
                        + " grants from the file");
            } else if (!principal.grants().contains(granted.grant())) {
                if (table == null ? !otherTables.isEmpty() : otherTables.contains(table)) {
                    conflicts.add("the role %s would give %s access to the existing table '%s': grant it yourself, or"
                                    .formatted(
                                            granted.grant().role(),
                                            granted.who(),
                                            table == null
                                                    ? otherTables.iterator().next()
                                                    : table)
                            + " delete it from the file");
                }
                missing.computeIfAbsent(principal, unused -> new TreeSet<>()).add(granted.grant());
            }
        }
        for (Map.Entry<Principal, Set<Grant>> each : missing.entrySet()) {
            planGrants(each.getKey(), each.getValue());
        }
    }

    private void planGrants(Principal principal, Set<Grant> grants) throws IOException {
        if (isBegun()) {
            for (SystemEntry entry : target.history(SystemEntry.PRINCIPALS, principal.id())) {
                if (grants.removeAll(entry.grants())) {
                    keep("principal '" + principal.name() + "' has lost a role");
                }
                if (!isSinceBegin(entry)) {
                    break; // This entry was current when the import began.
                }
            }
        }
        if (grants.isEmpty()) {
            return;
        }
        if (!target.rights().grants()) {
            conflicts.add("this server grants no roles, because its authentication is off: set auth.enabled, or delete"
                    + " the grants from the file");
        }
        if (principal.grants().size() + grants.size() > Principal.GRANTS_MAX) {
            conflicts.add("principal '%s' would have %d grants, but the limit is %d"
                    .formatted(principal.name(), principal.grants().size() + grants.size(), Principal.GRANTS_MAX));
        }
        add(Phase.END, db -> db.accounts().change(principal.id(), List.copyOf(grants), List.of()));
    }
}
