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
 * Releases holds for a moment, so that a restore can repeat erasures. No erasure may follow a hold that covers it,
 * although the original has released that hold in a block that is left out. So the restore releases it, and places it
 * again after the last erasure.
 *
 * <p>Threading: one thread.
 */
final class LiftedHolds {
    private static final String REASON =
            "a restore records values that are gone already, and then places this hold again";

    private final Map<String, HoldsTable.Entry> standing = new TreeMap<>();
    private final Map<String, HoldsTable.Entry> lifted = new TreeMap<>();

    /**
     * Takes an entry of {@code _holds} that the ledger has.
     *
     * @param added whether an interrupted run of this restore has added it
     */
    void note(HoldsTable.Entry hold, boolean added) {
        if (hold.active()) {
            standing.put(hold.name(), hold);
            lifted.remove(hold.name());
        } else {
            HoldsTable.Entry placed = standing.remove(hold.name());
            if (added && placed != null) {
                lifted.put(hold.name(), placed);
            }
        }
    }

    /** The releases that must come before an entry of {@code _erasures} with this value. */
    List<Planned> liftFor(byte[] erasure) throws CorruptionException {
        if (standing.isEmpty()) {
            return List.of();
        }
        Map<String, String> fields = SystemTables.parse(erasure);
        TableName table = TableName.of(fields.getOrDefault("table", ""));
        byte[] key = Base64.getDecoder().decode(fields.getOrDefault("key", ""));
        return write(standing.values().stream()
                .filter(hold -> hold.covers(table, key))
                .map(hold -> new HoldsTable.Entry(hold.name(), table, hold.prefix(), REASON, false))
                .toList());
    }

    /** The entries that place the lifted holds again. */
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
