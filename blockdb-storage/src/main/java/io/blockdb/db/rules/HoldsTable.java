package io.blockdb.db.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _holds}, which stores the legal holds, keyed by name. An active hold cannot be changed, only
 * released.
 */
public final class HoldsTable extends SystemTable {
    /** The maximum number of active legal holds. It is limited because each erasure is checked against all of them. */
    public static final int STANDING_MAX = 1000;

    private static final String ACTIVE = "active";
    private static final String RELEASED = "released";

    /**
     * A parsed entry of {@code _holds}, which places or releases a legal hold on the keys of a table that have a
     * prefix.
     *
     * @param active true if the entry places the hold, false if it releases it
     */
    public record Entry(String name, TableName table, byte[] prefix, String reason, boolean active) {
        /** Returns whether a key of the given table lies within this hold's table and prefix. */
        public boolean covers(TableName keyTable, byte[] key) {
            return table.equals(keyTable)
                    && key.length >= prefix.length
                    && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
        }

        boolean hasKeysOf(Entry other) {
            return table.equals(other.table) && Arrays.equals(prefix, other.prefix);
        }

        /** Encodes this hold as a value of {@code _holds}. */
        public byte[] value() {
            return SystemTables.json(out -> {
                out.writeStringField("table", table.toString());
                out.writeStringField("prefix", Base64.getEncoder().encodeToString(prefix));
                out.writeStringField("reason", reason);
                out.writeStringField("state", active ? ACTIVE : RELEASED);
            });
        }
    }

    @Override
    TableName name() {
        return SystemTables.HOLDS;
    }

    /** Parses an entry of {@code _holds}. */
    public static Entry parse(byte[] key, byte[] value) throws CorruptionException {
        Map<String, String> fields = SystemTables.parse(value);
        String state = fields.get("state");
        String prefix = fields.get("prefix");
        try {
            if (prefix == null || (!ACTIVE.equals(state) && !RELEASED.equals(state))) {
                throw new IllegalArgumentException("its state is " + state + ", its prefix " + prefix);
            }
            return new Entry(
                    new String(key, UTF_8),
                    TableName.of(fields.getOrDefault("table", "")),
                    Base64.getDecoder().decode(prefix),
                    fields.getOrDefault("reason", ""),
                    ACTIVE.equals(state));
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(
                    SystemTables.HOLDS.toString(), 0, 0, "a hold does not parse: " + e.getMessage(), e);
        }
    }

    /** Reads the legal holds that are active before the current batch, into a map sorted by name. */
    static Map<String, Entry> read(DecisionView view) throws IOException {
        Map<String, Entry> holds = new TreeMap<>();
        for (DecisionView.TableKey key : view.keys(SystemTables.HOLDS, new byte[0])) {
            Entry hold = parse(key.key(), view.value(Objects.requireNonNull(view.current(key.table(), key.key()))));
            if (hold.active()) {
                holds.put(hold.name(), hold);
            }
        }
        return holds;
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        if (operation instanceof Operation.PlaceHold place) {
            return place.name().getBytes(UTF_8);
        }
        return operation instanceof Operation.ReleaseHold release
                ? release.name().getBytes(UTF_8)
                : null;
    }

    @Override
    byte @Nullable [] valueOf(SystemOperation op) throws IOException {
        if (op.operation() instanceof Operation.PlaceHold place) {
            return entry(place).value();
        }
        Operation.ReleaseHold release = (Operation.ReleaseHold) op.operation();
        Entry hold = op.rules().holds().get(release.name());
        return hold == null
                ? null
                : new Entry(hold.name(), hold.table(), hold.prefix(), release.reason(), false).value();
    }

    private static Entry entry(Operation.PlaceHold place) {
        return new Entry(place.name(), place.table(), place.prefix(), place.reason(), true);
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        if (op.operation() instanceof Operation.PlaceHold place) {
            return place(op, entry(place));
        }
        String name = ((Operation.ReleaseHold) op.operation()).name();
        byte[] value = valueOf(op);
        if (value == null) {
            throw op.refuse(Reason.NO_SUCH_HOLD, "there is no hold '" + name + "', or it was released");
        }
        op.rules().holds().remove(name);
        return op.adds(value);
    }

    private static Finding place(SystemOperation op, Entry hold) throws IOException {
        RetentionTable.requireLevel(op);
        op.requireTable(hold.table());
        Map<String, Entry> holds = op.rules().holds();
        Entry other = holds.get(hold.name());
        if (other != null) {
            if (other.hasKeysOf(hold) && other.reason().equals(hold.reason())) {
                return op.exists();
            }
            throw op.refuse(
                    Reason.HOLD_CONFLICT,
                    "hold '" + hold.name()
                            + "' already exists with another table, prefix or reason; choose another name");
        }
        if (holds.size() >= STANDING_MAX) {
            throw op.refuse(
                    Reason.HOLD_CONFLICT,
                    STANDING_MAX
                            + " legal holds are active, which is the limit; release one, or cover more keys with each");
        }
        holds.put(hold.name(), hold);
        return op.adds(hold.value());
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        String problem = RetentionTable.checkLevel(leaf, history);
        if (problem != null || value == null) {
            return problem;
        }
        Entry hold = parse(leaf.key(), value);
        Entry before = history.retention.activeHold(hold.name());
        if (hold.active() ? before != null : before == null ? history.isWhole : !before.hasKeysOf(hold)) {
            return "hold '" + hold.name()
                    + (hold.active() ? "' is placed while it stands" : "' is released, but no such hold stands");
        }
        history.retention.add(hold, sequence);
        return null;
    }
}
