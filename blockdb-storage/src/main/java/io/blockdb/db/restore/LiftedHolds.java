package io.blockdb.db.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Planned;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.HoldsTable;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Temporarily releases legal holds, so that a restore can repeat later erasures. A ledger must not erase a value under
 * an active hold, and the original's release of that hold is in an omitted block. The restore therefore releases the
 * hold itself, and places it again after the last erasure.
 *
 * <p>Not thread-safe.
 */
final class LiftedHolds {
    private static final String REASON =
            "a restore records values that are gone already, and then places this hold again";

    private final Map<String, HoldsTable.Entry> active = new TreeMap<>();
    private final Map<String, HoldsTable.Entry> lifted = new TreeMap<>();

    /**
     * Records an entry of {@code _holds} in the restored ledger.
     *
     * @param added whether the restore has added the entry, in this run or an interrupted one
     */
    void note(HoldsTable.Entry hold, boolean added) {
        if (hold.active()) {
            active.put(hold.name(), hold);
            lifted.remove(hold.name());
        } else {
            HoldsTable.Entry placed = active.remove(hold.name());
            if (added && placed != null) {
                lifted.put(hold.name(), placed);
            }
        }
    }

    /**
     * Returns the entries that release the legal holds on an erased value. They must be written before the erasure
     * entry.
     *
     * @param erasure the value of the entry in {@code _erasures}
     */
    List<Planned> liftFor(byte[] erasure) throws CorruptionException {
        if (active.isEmpty()) {
            return List.of();
        }
        Map<String, String> fields = SystemTables.parse(erasure);
        TableName table = TableName.of(fields.getOrDefault("table", ""));
        byte[] key = Base64.getDecoder().decode(fields.getOrDefault("key", ""));
        return write(active.values().stream()
                .filter(hold -> hold.covers(table, key))
                .map(hold -> new HoldsTable.Entry(hold.name(), table, hold.prefix(), REASON, false))
                .toList());
    }

    /** Returns the entries that place the temporarily released holds again. */
    List<Planned> placeAgain() {
        return write(List.copyOf(lifted.values()));
    }

    private List<Planned> write(List<HoldsTable.Entry> holds) {
        List<Planned> entries = new ArrayList<>();
        for (HoldsTable.Entry hold : holds) {
            note(hold, true);
            entries.add(Planned.system(SystemTables.HOLDS, hold.name().getBytes(UTF_8), hold.value()));
        }
        return entries;
    }
}
