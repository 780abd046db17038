package io.blockdb.evidence;

import io.blockdb.db.LedgerKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Formats verifier keys as plain text, grouped so that a checker counts each cluster member once towards its threshold.
 */
public final class KeyText {
    private KeyText() {}

    /**
     * Returns one line for each key. If there are several members, and any member has several keys for one ledger, the
     * keys are grouped by member and ledger, with an empty line between groups.
     */
    public static List<String> lines(List<LedgerKey> keys) {
        Map<String, List<LedgerKey>> signers = new LinkedHashMap<>();
        for (LedgerKey key : keys) {
            signers.computeIfAbsent(key.key().origin() + " " + key.node(), unused -> new ArrayList<>())
                    .add(key);
        }
        boolean paragraphs = signers.size() < keys.size()
                && keys.stream().map(LedgerKey::node).distinct().count() > 1;
        List<String> lines = new ArrayList<>();
        for (List<LedgerKey> paragraph : paragraphs ? signers.values() : List.of(keys)) {
            if (!lines.isEmpty()) {
                lines.add("");
            }
            paragraph.forEach(key -> lines.add(key.key().toString()));
        }
        return lines;
    }
}
