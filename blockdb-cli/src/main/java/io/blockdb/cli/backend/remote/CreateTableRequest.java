package io.blockdb.cli.backend.remote;

import static io.blockdb.db.Operation.SetRetention.UNCHANGED;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.results.TableCreation;
import io.blockdb.service.StoreSnapshot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The request that creates a table on a server. If the table already exists, a server of release 0.3.0 would overwrite
 * its {@code erase_after} and its constraint. This class therefore omits conflicting values from the request, and
 * reports them as differences, as a newer server would.
 */
final class CreateTableRequest {
    private final List<Operation> sent = new ArrayList<>();
    private final Map<String, String> differences = new HashMap<>();
    private final boolean tableExists;

    /** Creates a request that sends all definitions unchanged. */
    CreateTableRequest(List<Operation> definitions) {
        sent.addAll(definitions);
        tableExists = false;
    }

    /**
     * Creates a request without the definitions that conflict with an existing table of the same name.
     *
     * @param tables the server's current tables
     */
    CreateTableRequest(List<Operation> definitions, EntryCalls.Tables tables) {
        TableName name = ((Operation.CreateTable) definitions.get(0)).table();
        StoreSnapshot.Table table = tables.tables().stream()
                .filter(each -> each.info().name().equals(name) && each.info().declared())
                .findAny()
                .orElse(null);
        tableExists = table != null;
        String rule = tables.rules().of(name);
        for (Operation definition : definitions) {
            if (table != null && definition instanceof Operation.SetRetention set) {
                sent.add(withoutOtherPeriod(set, table.retention()));
            } else if (tableExists
                    && definition instanceof Operation.SetRule set
                    && !set.condition().equals(rule)) {
                differences.put("require", rule);
            } else {
                sent.add(definition);
            }
        }
    }

    /**
     * Returns the retention change without an {@code erase_after} that differs from the table's current one, and
     * records the difference. It also drops a {@code keep} that would exceed the current {@code erase_after}.
     */
    private Operation withoutOtherPeriod(Operation.SetRetention set, RetentionRule current) {
        long period = current.eraseAfter().toSeconds();
        if (set.eraseAfter() == UNCHANGED || set.eraseAfter() == period) {
            return set;
        }
        differences.put("erase_after", RetentionRule.text(current.eraseAfter()));
        if (period != 0 && set.keep() > period) {
            differences.put("keep", RetentionRule.text(current.keep()));
            return new Operation.SetRetention(set.table(), UNCHANGED, UNCHANGED);
        }
        return new Operation.SetRetention(set.table(), set.keep(), UNCHANGED);
    }

    ApiCall<TableCreation> call() {
        return AdminCalls.defineTable(sent).map(answer -> {
            Commit commit = AdminCalls.commit(answer);
            Map<String, String> all = new HashMap<>(differences);
            if (answer.has("differences")) {
                answer.object("differences").asMap().forEach((name, value) -> all.put(name, value.toString()));
            }
            boolean created = answer.has("created") ? answer.isTrue("created") : !tableExists && !commit.existing();
            return new TableCreation(commit, created, answer.items("applied", String.class), all);
        });
    }
}
