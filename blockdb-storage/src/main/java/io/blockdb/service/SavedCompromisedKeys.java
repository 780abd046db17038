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
 * Thefts that are kept beside the {@link SavedKeys}, because a backup may be older than they are.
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

    /** The thefts that a key list names. */
    public static SavedCompromisedKeys of(KeyList list) {
        return new SavedCompromisedKeys(list.keys());
    }

    /** As {@link CompromisedKeyFiles#read}, for the places of {@link SavedKeys#read}. */
    public static SavedCompromisedKeys read(List<Path> places) throws IOException {
        List<KeyList.Key> keys = new ArrayList<>();
        for (Path place : places) {
            keys.addAll(FILES.read(place));
        }
        return new SavedCompromisedKeys(keys);
    }

    /** As {@link CompromisedKeyFiles#write}. */
    public static Path saveTo(Path folder, VerifierKey key, KeyEnd end) throws IOException {
        return FILES.write(folder, key, end);
    }

    /** Whether a key is among these. */
    public boolean has(VerifierKey key) {
        return ends.containsKey(key);
    }

    /**
     * Stores the thefts that a ledger lacks, with {@link CompromisedKeyFiles#storeInLedger}. Returns the ids of their
     * keys.
     */
    public Set<String> loadInto(Path directory) throws IOException {
        Map<String, KeyEnd> lacking = ends.isEmpty() ? Map.of() : lackingIn(directory);
        for (Map.Entry<String, KeyEnd> theft : lacking.entrySet()) {
            FILES.storeInLedger(directory, theft.getKey(), theft.getValue());
        }
        return lacking.keySet();
    }

    private Map<String, KeyEnd> lackingIn(Path directory) throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults().withReadOnly(true))) {
            List<Break> breaks = db.shard().breaks().all();
            Map<String, KeyEnd> effective = db.stolenKeys();
            Map<String, KeyEnd> lacking = new TreeMap<>();
            ends.forEach((key, end) -> {
                // After a restore, a key can end earlier than any of its breaks says.
                boolean known = end.equals(effective.get(key.keyId()))
                        || CompromisedKeys.of(key.keyId(), breaks).stream()
                                .anyMatch(theft -> theft.blocks() <= end.size());
                if (!known
                        && Objects.equals(key.origin().ledgerId(), db.engine().ledgerId())) {
                    lacking.put(key.keyId(), end);
                }
            });
            return lacking;
        }
    }
}
