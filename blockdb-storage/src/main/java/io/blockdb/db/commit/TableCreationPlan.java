package io.blockdb.db.commit;

import static io.blockdb.db.Operation.SetRetention.UNCHANGED;

import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.results.TableCreation;
import io.blockdb.db.rules.RetentionTable;
import io.blockdb.db.rules.RulesTable;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.rules.TablesTable;
import io.blockdb.db.state.ReadView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Plans the batch for a request to create a table with properties, given the table's current state in the ledger.
 *
 * <p>A batch cannot have a condition on a table's properties. Its only guard against a concurrent change is
 * {@link Operation.CreateTable}, which gets the batch rejected if the table was created meanwhile. So
 * {@code erase_after} and a constraint are proposed only together with that operation. An existing table gets only two
 * kinds of change: a longer {@code keep}, which is safe because no alter can shorten it, and its first {@code proved}
 * setting.
 *
 * <p>A table that has only been written to does not count as created, but an alter may have given it retention periods
 * or a constraint. The plan leaves those as they are.
 */
public final class TableCreationPlan {
    private final Operation.CreateTable create;
    private final boolean exists;
    private final List<Operation> changes = new ArrayList<>();
    private final List<String> applied = new ArrayList<>();
    private final Map<String, String> differences = new HashMap<>();

    /**
     * Compares a request with the table's state in {@code view}.
     *
     * @param requested an {@link Operation.CreateTable}, followed by the operations that set the table's properties
     */
    public TableCreationPlan(List<Operation> requested, ReadView view) throws IOException {
        create = (Operation.CreateTable) requested.get(0);
        byte[] key = create.table().toString().getBytes(StandardCharsets.UTF_8);
        byte[] declared = view.get(SystemTables.TABLES, key);
        exists = declared != null;
        TableInfo wanted = new TableInfo(create.table(), create.policy(), create.erasable(), true);
        if (declared != null && !TablesTable.parse(key, declared).equals(wanted)) {
            return; // Another policy or erasability: the creation is rejected when it is applied.
        }
        for (Operation property : requested.subList(1, requested.size())) {
            if (property instanceof Operation.SetRetention set) {
                planRetention(set, view.get(SystemTables.RETENTION, key));
            } else if (property instanceof Operation.SetProved set) {
                planProofs(set, view.get(SystemTables.STATE, key));
            } else if (property instanceof Operation.SetRule set) {
                planRule(set, view.get(SystemTables.RULES, key));
            } else {
                changes.add(property);
            }
        }
    }

    private void planRetention(Operation.SetRetention set, byte @Nullable [] stored) throws IOException {
        RetentionRule current = RetentionTable.parse(stored);
        long eraseAfter = UNCHANGED;
        boolean withheld = false;
        if (set.eraseAfter() != UNCHANGED
                && set.eraseAfter() != current.eraseAfter().toSeconds()) {
            withheld = exists || stored != null;
            if (withheld) {
                differences.put("erase_after", RetentionRule.text(current.eraseAfter()));
            } else {
                eraseAfter = set.eraseAfter();
            }
        }
        long keep = UNCHANGED;
        if (set.keep() != UNCHANGED && set.keep() != current.keep().toSeconds()) {
            boolean fits = current.eraseAfter().isZero()
                    || set.keep() <= current.eraseAfter().toSeconds();
            // A keep period longer than erase_after is still proposed, so that the writer gets a rejection with the
            // reason. But if the request's own erase_after could not be set, keep is only reported as a difference.
            if (set.keep() > current.keep().toSeconds() && (fits || !withheld)) {
                keep = set.keep();
                applied.add("keep");
            } else {
                differences.put("keep", RetentionRule.text(current.keep()));
            }
        }
        if (eraseAfter != UNCHANGED) {
            applied.add("erase_after");
        }
        if (keep != UNCHANGED || eraseAfter != UNCHANGED) {
            changes.add(new Operation.SetRetention(set.table(), keep, eraseAfter));
        }
    }

    private void planProofs(Operation.SetProved set, byte @Nullable [] stored) throws IOException {
        if (stored == null) {
            changes.add(set);
            applied.add("proved");
        } else if (StateTable.parse(stored).proved() != set.proved()) {
            differences.put("proved", Boolean.toString(!set.proved()));
        }
    }

    private void planRule(Operation.SetRule set, byte @Nullable [] stored) throws IOException {
        String current = RulesTable.condition(stored);
        if (!exists && stored == null) {
            changes.add(set);
            applied.add("require");
        } else if (!current.equals(set.condition())) {
            differences.put("require", current);
        }
    }

    /**
     * Returns the operations to propose. If nothing needs to change, that is the creation alone, whose result is the
     * table's existing entry.
     */
    public List<Operation> operations() {
        List<Operation> all = new ArrayList<>(changes);
        if (!exists || all.isEmpty()) {
            all.add(0, create);
        }
        return all;
    }

    public TableCreation answer(Commit commit) {
        boolean written = !commit.existing();
        return new TableCreation(commit, written && !exists, written ? applied : List.of(), differences);
    }
}
