package io.blockdb.db;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.Hash;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** A group tells the cluster how much room it leaves for the groups of other members. */
class BlockShareTest {
    private volatile int lastShare;

    private final class Refusing implements Replication {
        @Override
        public CompletableFuture<List<Outcome>> replicate(List<Batch> batches, int share) {
            lastShare = share;
            return replicate(batches);
        }

        @Override
        public CompletableFuture<List<Outcome>> replicate(List<Batch> batches) {
            return CompletableFuture.failedFuture(new ReadOnlyException("no leader", null));
        }

        @Override
        public void awaitAgreement(long blocks, Hash root) {}

        @Override
        public Set<String> otherNodes() {
            return Set.of();
        }
    }

    private int shareOf(BlockDb db, int puts, int bytes, boolean verified) {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < puts; i++) {
            batch.put(Ask.bytes("k" + i), new byte[bytes]);
        }
        assertThrows(CompletionException.class, db.transactions().commitAsync(batch, verified, Runnable::run)::join);
        return lastShare;
    }

    @Test
    void theShareOfABlockThatABatchTakesFollowsTheTightestLimit() throws IOException {
        Options options = EngineFixture.options(new MemoryFileSystem()).withBlockchainBatchSize(200);
        BlockDb.open(EngineFixture.ROOT, options).close();
        try (BlockDb db = BlockDb.openMember(EngineFixture.ROOT, options, new Refusing())) {
            assertEquals(1, shareOf(db, 1, 1, false));
            assertEquals(100, shareOf(db, 1, 1, true));
            assertEquals(51, shareOf(db, 101, 1, false));
            assertEquals(100, shareOf(db, 600, 1, false));
            assertEquals(7, shareOf(db, 1, 1 << 20, false));
        }
    }
}
