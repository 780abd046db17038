package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Origin;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _keys}, which stores the public keys that verify checkpoints, keyed by key id. An id is never
 * reused: a second entry for it can only retire the key. All keys have the same origin, which is the name of the
 * ledger.
 */
public final class KeysTable extends SystemTable {
    private static final String ACTIVE = "active";
    private static final String RETIRED = "retired";

    /**
     * A parsed entry of {@code _keys}.
     *
     * @param node the name of the node that owns the key
     * @param active true if the entry adds the key, false if it retires it
     */
    public record Entry(VerifierKey key, String node, boolean active) {}

    @Override
    TableName name() {
        return SystemTables.KEYS;
    }

    public static Entry parse(byte[] value) throws CorruptionException {
        Map<String, String> fields = SystemTables.parse(value);
        String state = fields.get("state");
        if (!ACTIVE.equals(state) && !RETIRED.equals(state)) {
            throw new CorruptionException(
                    SystemTables.KEYS.toString(), 0, 0, "state: expected active or retired, found " + state);
        }
        try {
            return new Entry(
                    VerifierKey.parse(String.valueOf(fields.get("vkey"))),
                    String.valueOf(fields.get("node")),
                    ACTIVE.equals(state));
        } catch (MalformedException e) {
            throw new CorruptionException(
                    SystemTables.KEYS.toString(), 0, 0, "entry of a key does not parse: " + e.getMessage(), e);
        }
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        VerifierKey key = operation instanceof Operation.AddKey add
                ? add.key()
                : operation instanceof Operation.RetireKey retire ? retire.key() : null;
        return key == null ? null : key.keyId().getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    byte[] valueOf(SystemOperation op) {
        return op.operation() instanceof Operation.AddKey add
                ? value(add.key(), add.node(), true)
                : value(retired(op).key(), retired(op).node(), false);
    }

    private static Operation.RetireKey retired(SystemOperation op) {
        return (Operation.RetireKey) op.operation();
    }

    public static byte[] value(VerifierKey key, String node, boolean active) {
        return SystemTables.json(out -> {
            out.writeStringField("vkey", key.toString());
            out.writeStringField("node", node);
            out.writeStringField("state", active ? ACTIVE : RETIRED);
        });
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        return op.operation() instanceof Operation.AddKey add ? add(op, add.key()) : retire(op, retired(op));
    }

    private Finding add(SystemOperation op, VerifierKey key) throws IOException {
        LedgerId ledgerId = op.rules().ledgerId();
        if (ledgerId == null || !key.origin().ledgerId().equals(ledgerId)) {
            throw op.refuse(Reason.KEY_CONFLICT, "key " + key + " belongs to another ledger than " + ledgerId);
        }
        Origin origin = origin(op);
        if (origin != null && !key.origin().equals(origin)) {
            throw op.refuse(
                    Reason.KEY_CONFLICT,
                    "key " + key + " has another name than the keys of this ledger: expected " + origin + ", found "
                            + key.origin());
        }
        DecisionView.CurrentEntry existing = op.current();
        byte[] value = valueOf(op);
        if (existing == null) {
            op.rules().name(key.origin());
            return op.adds(value);
        }
        if (op.isValue(existing, value)) {
            return op.exists();
        }
        throw op.refuse(Reason.KEY_CONFLICT, "this ledger already has, or had, a key with id " + key.keyId());
    }

    /** Returns the origin (ledger name) that this ledger's keys share, or null if there is no key yet. */
    private static @Nullable Origin origin(SystemOperation op) throws IOException {
        Origin named = op.rules().origin();
        if (named != null) {
            return named;
        }
        byte[] value = op.rules().view().anyValue(SystemTables.KEYS);
        return value == null ? null : parse(value).key().origin();
    }

    private Finding retire(SystemOperation op, Operation.RetireKey retire) throws IOException {
        VerifierKey key = retire.key();
        DecisionView.CurrentEntry existing = op.current();
        byte[] value = valueOf(op);
        if (existing == null) {
            throw op.refuse(Reason.KEY_CONFLICT, "the ledger has no key " + key.keyId());
        }
        if (op.isValue(existing, value)) {
            return op.exists();
        }
        if (!op.isValue(existing, value(key, retire.node(), true))) {
            throw op.refuse(Reason.KEY_CONFLICT, "key " + key.keyId() + " of the ledger is a different key");
        }
        return op.adds(value);
    }

    @Override
    @Nullable
    public String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        if (value == null) {
            return null;
        }
        String id = new String(leaf.key(), StandardCharsets.UTF_8);
        Entry entry = parse(value);
        VerifierKey key = entry.key();
        if (!key.keyId().equals(id)) {
            return "_keys: expected the key of id " + id + ", found " + key.keyId();
        }
        if (!Objects.equals(key.origin().ledgerId(), history.ledgerId)) {
            return "_keys: key " + id + " belongs to another ledger: expected " + history.ledgerId + ", found "
                    + key.origin().ledgerId();
        }
        SystemTableHistory.Key before = history.keys.put(id, new SystemTableHistory.Key(key, entry.active()));
        Origin named = history.origin;
        history.origin = named == null ? key.origin() : named;
        if (named != null && !named.equals(key.origin())) {
            return "_keys: name of key " + id + ": expected " + named + ", found " + key.origin();
        }
        if (entry.active()) {
            return before == null ? null : "_keys: a key of this ledger has or had the id " + id;
        }
        boolean retires = before != null && before.active() && before.key().equals(key);
        return retires || !history.isWhole ? null : "_keys: key " + id + " is retired, and was not active";
    }
}
