package io.blockdb.db;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.Hash;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Two databases with the same ledger. One thread applies the groups of both databases to both. */
final class TwoMembers implements AutoCloseable {
    final BlockDb first;
    final BlockDb second;
    final MemoryFileSystem diskOfSecond = new MemoryFileSystem();

    /** Roots that a member has asked to sign. */
    final List<Hash> agreed = new ArrayList<>();

    private final ExecutorService order = Executors.newSingleThreadExecutor();
    private final List<BlockDb> members = new ArrayList<>();
    private long proposals;
    private long time = EngineFixture.BEGIN;

    /** Founds the ledger with a single database, and copies it to the second member. */
    TwoMembers() throws IOException {
        Options options = EngineFixture.options(new MemoryFileSystem()).withCheckpointIntervalMillis(0);
        BlockDb.open(EngineFixture.ROOT, options.withNodeName("one")).close();
        first = BlockDb.openMember(EngineFixture.ROOT, options.withNodeName("one"), new Both("two"));
        second = BlockDb.openMember(
                EngineFixture.ROOT,
                EngineFixture.options(diskOfSecond)
                        .withCheckpointIntervalMillis(0)
                        .withNodeName("two"),
                new Both("one"));
        try (LedgerCursor blocks = first.engine().blocksFrom(0)) {
            for (LedgerBlock block; (block = blocks.next()) != null; ) {
                second.engine().appendVerified(block);
            }
        }
        second.engine().state().publishAll();
        members.add(first);
        members.add(second);
    }

    private final class Both implements Replication {
        private final String other;

        Both(String other) {
            this.other = other;
        }

        @Override
        public CompletableFuture<List<Outcome>> replicate(List<Batch> batches) {
            return CompletableFuture.supplyAsync(() -> apply(batches), order);
        }

        @Override
        public void awaitAgreement(long blocks, Hash root) throws IOException {
            for (BlockDb member : members) {
                assertEquals(root, member.engine().state().ledger().tree().rootAt(blocks));
            }
            agreed.add(root);
        }

        @Override
        public Set<String> otherNodes() {
            return Set.of(other);
        }
    }

    private List<Outcome> apply(List<Batch> batches) {
        Proposal proposal = new Proposal(EngineFixture.position(++proposals), ++time, null, batches);
        try {
            List<Applied> applied = new ArrayList<>();
            for (BlockDb member : members) {
                applied.add(member.engine().apply(proposal));
                member.engine().sync();
                member.engine().publish(proposal.position());
            }
            assertEquals(RandomProposals.outcomes(applied.get(0)), RandomProposals.outcomes(applied.get(1)));
            return applied.get(0).outcomes();
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    /** Checks that both have the same blocks and are valid. */
    void assertIdentical() throws IOException {
        assertEquals(first.engine().head().blocks(), second.engine().head().blocks());
        assertEquals(first.engine().head().lastHash(), second.engine().head().lastHash());
        assertEquals(
                first.engine().state().catalog().declared(),
                second.engine().state().catalog().declared());
        for (BlockDb member : members) {
            VerifyReport report = member.verify((done, total, blocks) -> {});
            assertEquals(List.of(), report.failures());
        }
    }

    @Override
    public void close() throws IOException {
        first.close();
        second.close();
        order.shutdown();
    }
}
