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
 * The request that creates a table. A server of 0.3.0 applies another {@code erase_after} or rule to a table that
 * exists. So the request leaves these out, and reports them as a newer server would.
 */
final class CreateTableRequest {
    private final List<Operation> sent = new ArrayList<>();
    private final Map<String, String> differences = new HashMap<>();
    private final boolean listed;

    /** A request that sends all definitions. */
    CreateTableRequest(List<Operation> definitions) {
        sent.addAll(definitions);
        listed = false;
    }

    /** @param tables what the server has now */
    CreateTableRequest(List<Operation> definitions, EntryCalls.Tables tables) {
        TableName name = ((Operation.CreateTable) definitions.get(0)).table();
        StoreSnapshot.Table table = tables.tables().stream()
                .filter(each -> each.info().name().equals(name) && each.info().declared())
                .findAny()
                .orElse(null);
        listed = table != null;
        String rule = tables.rules().of(name);
        for (Operation definition : definitions) {
            if (table != null && definition instanceof Operation.SetRetention set) {
                sent.add(withoutOtherPeriod(set, table.retention()));
            } else if (listed
                    && definition instanceof Operation.SetRule set
                    && !set.condition().equals(rule)) {
                differences.put("require", rule);
            } else {
                sent.add(definition);
            }
        }
    }

    /** Also leaves out a {@code keep} that is valid only together with the other period. */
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
            boolean created = answer.has("created") ? answer.isTrue("created") : !listed && !commit.existing();
            return new TableCreation(commit, created, answer.items("applied", String.class), all);
        });
    }
}
