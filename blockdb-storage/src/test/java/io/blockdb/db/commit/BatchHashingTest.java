package io.blockdb.db.commit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Operation;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The entries of a batch are the same whichever thread hashes them. */
class BatchHashingTest {

    private static Batch batch(List<Operation> operations) {
        return new Batch("", operations, Collections.nCopies(operations.size(), Batch.NO_SALT), null);
    }

    private static Operation.Put put(String key, byte[] value) {
        return new Operation.Put(TableName.DEFAULT, key.getBytes(UTF_8), value, 0);
    }

    private static List<Operation> manyPuts() {
        List<Operation> operations = new ArrayList<>();
        for (int i = 0; i < 3000; i++) {
            operations.add(put("key" + i, new byte[i]));
        }
        return operations;
    }

    @Test
    void largeBatchHasEachEntryAtItsPlace() {
        Batch batch = batch(manyPuts()).prepare();
        for (int i = 0; i < 3000; i++) {
            byte[] leaf = EntryLeaf.encode(
                    EntryLeaf.KIND_PUT,
                    new byte[0],
                    TableName.DEFAULT,
                    ("key" + i).getBytes(UTF_8),
                    new byte[i],
                    Batch.NO_SALT,
                    0,
                    i < 2999);
            assertArrayEquals(
                    MerkleTree.leafHash(leaf).toBytes(), batch.prepared(i).leafHash());
        }
    }

    @Test
    void firstInvalidOperationIsNamed() {
        List<Operation> operations = manyPuts();
        operations.set(2900, put("", new byte[0]));
        operations.set(2990, put("", new byte[0]));

        IllegalArgumentException e = assertThrows(IllegalArgumentException.class, batch(operations)::prepare);
        assertEquals("operation 2900: key has 0 bytes, not 1 to 64000", e.getMessage());
    }

    @Test
    void valueForAShortFrameIsTheOneThatWasHashed() {
        byte[] reused = {1};
        Batch batch = batch(List.of(put("key", reused))).prepare();
        reused[0] = 2;

        assertArrayEquals(new byte[] {1}, batch.prepared(0).value().value());
    }
}
