package io.blockdb.db.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Group;
import io.blockdb.access.Principal;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Footprint;
import io.blockdb.db.OpenPart;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.DoneRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.Origin;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.VerifierKey;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What {@code verify} says about single entries of system tables. */
class SystemTableChecksTest {
    private static final long SEQUENCE = 9;
    private static final LedgerId OWN = LedgerId.parse("11".repeat(16));
    private static final LedgerId OTHER = LedgerId.parse("22".repeat(16));
    private static final String ADA = "00000000000000aa";
    private static final byte[] NONE = {};

    private SystemTableHistory history = history(true, FeatureVersionTable.LEVEL);

    private static SystemTableHistory history(boolean whole, int level) {
        SystemTableHistory.Erasures none = new SystemTableHistory.Erasures() {
            @Override
            public @Nullable String add(byte[] key, byte[] value, long sequence) {
                return null;
            }

            @Override
            public boolean isErased(long sequence) {
                return false;
            }
        };
        SystemTableHistory made = new SystemTableHistory(whole, none, new RetentionHistory());
        made.ledgerId = OWN;
        made.level = level;
        made.principals.put(ADA, Principal.of(ADA, "ada", List.of()));
        return made;
    }

    private static byte[] json(String text) {
        return text.replace('\'', '"').getBytes(UTF_8);
    }

    private static VerifierKey key(int seed, String name, LedgerId ledger) {
        return SigningKey.of(ByteBuffer.allocate(32).putInt(seed).array()).verifierKey(new Origin(name, ledger));
    }

    private static byte[] layout(LedgerId first) {
        return new ShardLayout(1, List.of(key(1, "n", first), key(1, "n", OTHER))).encode();
    }

    private @Nullable String check(String table, String key, byte @Nullable [] value) throws Exception {
        TableName name = TableName.of(table);
        byte[] leaf = EntryLeaf.encode(EntryLeaf.KIND_PUT, NONE, name, key.getBytes(UTF_8), NONE, NONE, 0, false);
        return AllSystemTables.named(name).check(EntryLeaf.parse(leaf, 0, leaf.length), value, SEQUENCE, history);
    }

    private @Nullable String checkKey(VerifierKey key, boolean active) throws Exception {
        return check("_keys", key.keyId(), KeysTable.value(key, "node", active));
    }

    private static void says(String reason, @Nullable String problem) {
        assertTrue(problem != null && problem.contains(reason), reason + ": " + problem);
    }

    private void needsLevel(int level, String table, String key, byte[] value) throws Exception {
        history = history(true, level);
        assertNull(check(table, key, value));
        history = history(true, level - 1);
        assertNotNull(check(table, key, value), table);
        history = history(false, 0);
        assertNull(check(table, key, value));
    }

    @Test
    void anEntryNeedsItsLevelIfTheWholeLedgerIsKnown() throws Exception {
        needsLevel(2, "_tx", "x", json("{'outcome':'aborted'}"));
        needsLevel(3, "_indexes", "t/i", json("{'fields':'a','state':'active'}"));
        needsLevel(4, "_indexes", "t/i", json("{'fields':'a','unique':true,'state':'active'}"));
        needsLevel(5, "_shards", "layout", layout(OWN));
        needsLevel(6, "_sweeps", "t", json("{'held':-1,'next':9,'seen':9}"));
        needsLevel(7, "_state", "t", json("{'state':'on'}"));
        needsLevel(8, "_credentials", ADA + "/identity", NONE);
        needsLevel(9, "_rules", "t", json("{'require':''}"));
        needsLevel(12, "_indexes", "t/i", json("{'fields':'a, b:epoch_s','state':'active'}"));
        needsLevel(12, "_rules", "t", json("{'require':'a:timestamp > 2026-03-01'}"));
    }

    @Test
    void totalsNeedTheirLevelTheirKeyAndTheirOwnBatch() throws Exception {
        String key = "t" + "\0".repeat(8) + "\3";
        byte[] value = json("{'version':1,'blocks':3,'entries':2,'keys':1,'shard':0,'shards':1}");
        needsLevel(11, "_totals", key, value);
        says("does not fit", check("_totals", key.replace('\3', '\4'), value));
        says("does not fit", check("_totals", "_" + key, value));
        says("neither be erased", check("_totals", key, null));
        assertThrows(
                CorruptionException.class,
                () -> check(
                        "_totals", key, json("{'version':1,'blocks':3,'entries':1,'keys':2,'shard':0,'shards':1}")));

        byte[] leaf = EntryLeaf.encode(EntryLeaf.KIND_PUT, NONE, TableName.DEFAULT, value, NONE, NONE, 0, true);
        history.batch.add(EntryLeaf.parse(leaf, 0, leaf.length));
        says("share their batch", check("_totals", key, value));
    }

    @Test
    void aBreakNeedsItsLevelItsKeyAndItsOwnBatchAndIsRecordedOnce() throws Exception {
        String key = "ledger/0000000000000003/0000000000000008/restored";
        byte[] value = json("{'kind':'restored','blocks':3,'since':7,'at':8}");
        needsLevel(10, "_breaks", key, value);
        says("recorded twice", check("_breaks", key, value));
        says("expected " + key, check("_breaks", "other", value));
        says("neither be erased", check("_breaks", key, null));
        byte[] leaf = EntryLeaf.encode(EntryLeaf.KIND_PUT, NONE, TableName.DEFAULT, value, NONE, NONE, 0, true);
        history.batch.add(EntryLeaf.parse(leaf, 0, leaf.length));
        says("shares its batch", check("_breaks", key, value));
    }

    @Test
    void aLevelNamesItsWriter() {
        assertArrayEquals(json("{'level':2,'writer':'w'}"), FeatureVersionTable.value(2, "w"));
    }

    @Test
    void anUnreadableValueBreaksNoRule() throws Exception {
        for (String table : List.of("_keys", "_format", "_tables", "_principals", "_holds", "_sweeps")) {
            assertNull(check(table, "k", null), table);
        }
    }

    @Test
    void definitionsNameTablesOfClients() throws Exception {
        says("BlockDB's own", check("_indexes", "_keys/i", json("{'fields':'a','state':'active'}")));
        says("BlockDB's own", check("_state", "_keys", json("{'state':'on'}")));
        says("no table", check("_retention", "\n", NONE));
    }

    @Test
    void sweepProgressWithSequencesOutOfOrderIsReported() throws Exception {
        for (int[] marks : new int[][] {{-2, 1, 2}, {1, 1, 2}, {0, 3, 2}, {0, 1, 10}}) {
            says(
                    "expected -1 <=",
                    check(
                            "_sweeps",
                            "t",
                            json("{'held':%s,'next':%s,'seen':%s}".formatted(marks[0], marks[1], marks[2]))));
        }
    }

    @Test
    void keysHaveOneOriginAndRetireOnce() throws Exception {
        VerifierKey first = key(1, "n", OWN);
        assertNull(checkKey(first, true));
        says("name of key", checkKey(key(2, "other", OWN), true));
        says("another ledger", checkKey(key(2, "n", OTHER), true));
        assertNull(checkKey(first, false));
        says("was not active", checkKey(first, false));
    }

    @Test
    void thereIsOneLayoutAndItNamesTheLedger() throws Exception {
        says("does not name", check("_shards", "layout", layout(LedgerId.of(new byte[16]))));
        says("second entry", check("_shards", "layout", layout(OWN)));
        assertEquals(new StateTable.Place(1, 2), StateTable.Place.of(layout(OWN), OTHER));
    }

    @Test
    void aPartIsPreparedOnceAndEndsAsItWasPrepared() throws Exception {
        history.hasLayout = true;
        String key = new String(PartsTable.key(SEQUENCE), UTF_8);
        byte[] head = PartsTable.head(new OpenPart("x", OTHER, 1, "", SEQUENCE, SEQUENCE, Hash.ZERO, new Footprint()))
                .value();
        assertNull(check("_parts", key, head));
        says("prepared twice", check("_parts", key, head));
        says("does not end the part", check("_tx", "x", new DoneRecord(OWN, 1, SEQUENCE, 0).encode()));
        assertNull(check("_parts", key, head));
        says("with digest", check("_tx", "x", new DoneRecord(OTHER, 1, SEQUENCE, 0).encode()));
    }

    @Test
    void principalsAndCredentialsHaveOneForm() throws CorruptionException {
        PrincipalsTable.requireParsable(PrincipalsTable.principalKey(ADA), json("{'name':'ada','state':'active'}"));
        PrincipalsTable.requireParsable(GroupEntries.key(ADA), GroupEntries.value(new Group("i", "c", "g")));
        for (String rest : List.of(
                "'grants':[1]}",
                "'name':[]}",
                "'name':null}",
                "'grants':{}}",
                "'grants':1}",
                "'grants':[{'role':'reader','table':null}]}")) {
            assertThrows(
                    CorruptionException.class,
                    () -> check("_principals", ADA, json("{'name':'ada','state':'active'," + rest)));
        }
        assertTrue(history.catalog.of(SystemTables.CREDENTIALS).erasable());
        assertThrows(CorruptionException.class, () -> CredentialsTable.identity(json("{}")));
    }
}
