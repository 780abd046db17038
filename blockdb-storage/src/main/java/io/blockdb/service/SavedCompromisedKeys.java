package io.blockdb.service;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.format.Break;
import io.blockdb.db.signing.CompromisedKeyFiles;
import io.blockdb.db.signing.CompromisedKeys;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.keys.KeyList;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * A set of key compromise reports that the operator stores beside the {@link SavedKeys}. They are kept outside the
 * ledger because a restored backup may predate them.
 *
 * <p>Threading: immutable.
 */
public final class SavedCompromisedKeys {
    private static final CompromisedKeyFiles FILES = new CompromisedKeyFiles(Options.defaults());

    private final Map<VerifierKey, KeyEnd> ends = new HashMap<>();

    private SavedCompromisedKeys(List<KeyList.Key> keys) {
        for (KeyList.Key each : keys) {
            KeyEnd end = each.end();
            if (end != null && end.stolen()) {
                ends.merge(each.key(), end, (one, other) -> one.size() <= other.size() ? one : other);
            }
        }
    }

    /** Returns the compromises that a key list records. */
    public static SavedCompromisedKeys of(KeyList list) {
        return new SavedCompromisedKeys(list.keys());
    }

    /**
     * Reads the compromises from the same files and directories that {@link SavedKeys#read} takes. See
     * {@link CompromisedKeyFiles#read}.
     */
    public static SavedCompromisedKeys read(List<Path> locations) throws IOException {
        List<KeyList.Key> keys = new ArrayList<>();
        for (Path location : locations) {
            keys.addAll(FILES.read(location));
        }
        return new SavedCompromisedKeys(keys);
    }

    /**
     * Writes a compromised key's {@code .stolen} file to a directory, and returns its path. See
     * {@link CompromisedKeyFiles#write}.
     */
    public static Path saveTo(Path folder, VerifierKey key, KeyEnd end) throws IOException {
        return FILES.write(folder, key, end);
    }

    /** Returns whether this set reports a key as compromised. */
    public boolean has(VerifierKey key) {
        return ends.containsKey(key);
    }

    /**
     * Adds the reports of this set to the ledger in a closed data directory, and returns the ids of the reported keys.
     * Skips the keys of other ledgers, and the reports that the ledger already has. See
     * {@link CompromisedKeyFiles#storeInLedger}.
     */
    public Set<String> loadInto(Path directory) throws IOException {
        Map<String, KeyEnd> lacking = ends.isEmpty() ? Map.of() : lackingIn(directory);
        for (Map.Entry<String, KeyEnd> compromise : lacking.entrySet()) {
            FILES.storeInLedger(directory, compromise.getKey(), compromise.getValue());
        }
        return lacking.keySet();
    }

    private Map<String, KeyEnd> lackingIn(Path directory) throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults().withReadOnly(true))) {
            List<Break> breaks = db.shard().breaks().all();
            Map<String, KeyEnd> effective = db.stolenKeys();
            Map<String, KeyEnd> lacking = new TreeMap<>();
            ends.forEach((key, end) -> {
                // After a restore, a key's validity can end earlier than any report in the ledger says. So compare with
                // the effective end as well as with the reports.
                boolean known = end.equals(effective.get(key.keyId()))
                        || CompromisedKeys.of(key.keyId(), breaks).stream()
                                .anyMatch(compromise -> compromise.blocks() <= end.size());
                if (!known
                        && Objects.equals(key.origin().ledgerId(), db.engine().ledgerId())) {
                    lacking.put(key.keyId(), end);
                }
            });
            return lacking;
        }
    }
}
