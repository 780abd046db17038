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
 * {@code _keys}: the keys that sign checkpoints, keyed by their ids. An id is used once. A second entry for a key can
 * only retire it. All keys have the ledger's name.
 */
public final class KeysTable extends SystemTable {
    private static final String ACTIVE = "active";
    private static final String RETIRED = "retired";

    /**
     * A parsed entry.
     *
     * @param node name of the node that owns the key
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
    byte[] valueOf(SystemOperation question) {
        return question.operation() instanceof Operation.AddKey add
                ? value(add.key(), add.node(), true)
                : value(retired(question).key(), retired(question).node(), false);
    }

    private static Operation.RetireKey retired(SystemOperation question) {
        return (Operation.RetireKey) question.operation();
    }

    public static byte[] value(VerifierKey key, String node, boolean active) {
        return SystemTables.json(out -> {
            out.writeStringField("vkey", key.toString());
            out.writeStringField("node", node);
            out.writeStringField("state", active ? ACTIVE : RETIRED);
        });
    }

    @Override
    Finding decide(SystemOperation question) throws IOException {
        return question.operation() instanceof Operation.AddKey add
                ? add(question, add.key())
                : retire(question, retired(question));
    }

    private Finding add(SystemOperation question, VerifierKey key) throws IOException {
        LedgerId ledgerId = question.rules().ledgerId();
        if (ledgerId == null || !key.origin().ledgerId().equals(ledgerId)) {
            throw question.refuse(Reason.KEY_CONFLICT, "key " + key + " belongs to another ledger than " + ledgerId);
        }
        Origin origin = origin(question);
        if (origin != null && !key.origin().equals(origin)) {
            throw question.refuse(
                    Reason.KEY_CONFLICT,
                    "key " + key + " has another name than the keys of this ledger: expected " + origin + ", found "
                            + key.origin());
        }
        DecisionView.CurrentEntry known = question.current();
        byte[] value = valueOf(question);
        if (known == null) {
            question.rules().name(key.origin());
            return question.adds(value);
        }
        if (question.isValue(known, value)) {
            return question.exists();
        }
        throw question.refuse(Reason.KEY_CONFLICT, "this ledger already has, or had, a key with id " + key.keyId());
    }

    /** The origin of this ledger's keys, or null if there is no key yet. */
    private static @Nullable Origin origin(SystemOperation question) throws IOException {
        Origin named = question.rules().origin();
        if (named != null) {
            return named;
        }
        byte[] value = question.rules().view().anyValue(SystemTables.KEYS);
        return value == null ? null : parse(value).key().origin();
    }

    private Finding retire(SystemOperation question, Operation.RetireKey retire) throws IOException {
        VerifierKey key = retire.key();
        DecisionView.CurrentEntry known = question.current();
        byte[] value = valueOf(question);
        if (known == null) {
            throw question.refuse(Reason.KEY_CONFLICT, "the ledger has no key " + key.keyId());
        }
        if (question.isValue(known, value)) {
            return question.exists();
        }
        if (!question.isValue(known, value(key, retire.node(), true))) {
            throw question.refuse(Reason.KEY_CONFLICT, "key " + key.keyId() + " of the ledger is a different key");
        }
        return question.adds(value);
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
