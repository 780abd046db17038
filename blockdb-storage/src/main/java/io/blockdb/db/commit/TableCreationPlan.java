package io.blockdb.db.commit;

import static io.blockdb.db.Operation.SetRetention.UNCHANGED;

import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableCreation;
import io.blockdb.db.TableInfo;
import io.blockdb.db.format.SystemTables;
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
 * What a call that creates a table may propose, given what the ledger says about that table.
 *
 * <p>A batch cannot have a condition on a table's properties. Its only guard is {@link Operation.CreateTable}, which has
 * the batch refused if the table was created meanwhile. So {@code erase_after} and a rule are proposed only together with
 * it. An existing table gets only a longer {@code keep}, which no alter can have shortened, and its first proofs.
 */
public final class TableCreationPlan {
    private final Operation.CreateTable create;
    private final boolean exists;
    private final List<Operation> changes = new ArrayList<>();
    private final List<String> applied = new ArrayList<>();
    private final Map<String, String> differences = new HashMap<>();

    /** @param asked a {@link Operation.CreateTable}, followed by the properties of that table */
    public TableCreationPlan(List<Operation> asked, ReadView view) throws IOException {
        create = (Operation.CreateTable) asked.get(0);
        byte[] key = create.table().toString().getBytes(StandardCharsets.UTF_8);
        byte[] declared = view.get(SystemTables.TABLES, key);
        exists = declared != null;
        TableInfo wanted = new TableInfo(create.table(), create.policy(), create.erasable(), true);
        if (declared != null && !TablesTable.parse(key, declared).equals(wanted)) {
            return; // The ledger refuses the creation, and says why.
        }
        for (Operation property : asked.subList(1, asked.size())) {
            if (property instanceof Operation.SetRetention set) {
                planRetention(set, RetentionTable.parse(view.get(SystemTables.RETENTION, key)));
            } else if (property instanceof Operation.SetProved set) {
                planProofs(set, view.get(SystemTables.STATE, key));
            } else if (property instanceof Operation.SetRule set) {
                planRule(set, view.get(SystemTables.RULES, key));
            } else {
                changes.add(property);
            }
        }
    }

    private void planRetention(Operation.SetRetention set, RetentionRule current) {
        long keep = UNCHANGED;
        if (set.keep() != UNCHANGED && set.keep() != current.keep().toSeconds()) {
            boolean fits = current.eraseAfter().isZero()
                    || set.keep() <= current.eraseAfter().toSeconds();
            if (fits && set.keep() > current.keep().toSeconds()) {
                keep = set.keep();
                applied.add("keep");
            } else {
                differences.put("keep", RetentionRule.text(current.keep()));
            }
        }
        long eraseAfter = UNCHANGED;
        if (set.eraseAfter() != UNCHANGED
                && set.eraseAfter() != current.eraseAfter().toSeconds()) {
            if (exists) {
                differences.put("erase_after", RetentionRule.text(current.eraseAfter()));
            } else {
                eraseAfter = set.eraseAfter();
                applied.add("erase_after");
            }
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

    /** A table that was only written to can have a rule too. */
    private void planRule(Operation.SetRule set, byte @Nullable [] stored) throws IOException {
        String current = RulesTable.condition(stored);
        if (!exists && stored == null) {
            changes.add(set);
            applied.add("require");
        } else if (!current.equals(set.condition())) {
            differences.put("require", current);
        }
    }

    /** The batch to propose. If there is nothing to write, the ledger answers it with the table's entry. */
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
