package io.blockdb.raft.catchup;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Engine;
import io.blockdb.db.LedgerFork;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.PrefetchedResponses;
import io.blockdb.raft.calls.Rpc;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.MemberService.BlockSink;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.recovery.ForkRecords;
import io.blockdb.service.Task;
import java.io.EOFException;
import java.io.IOException;
import java.util.Collection;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies ledger blocks from one member to another. The receiver verifies each block as untrusted input.
 *
 * <p>The stream ends with a 24-byte message: the term, index and block count of the {@link AppliedPoint} that the
 * blocks reach. A block is always longer than that.
 */
public final class BlockTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(BlockTransfer.class);
    private static final int END_LENGTH = 3 * Long.BYTES;

    private static final long RPC_TIMEOUT_MILLIS = 3_000;

    private BlockTransfer() {}

    /** Sends the blocks from {@code fromHeight} up to the point {@code to}, followed by that point. */
    public static void send(Engine engine, long fromHeight, AppliedPoint to, BlockSink sink) throws IOException {
        if (fromHeight > to.blocks()) {
            throw new MemberRefusedException(
                    "this server's ledger has " + fromHeight + " blocks, and the cluster's has " + to.blocks()
                            + ": it holds writes that this cluster never had. " + ForkRecords.ADVICE);
        }
        if (fromHeight < to.blocks()) {
            try (LedgerCursor cursor = engine.blocksFrom(fromHeight)) {
                for (long height = fromHeight; height < to.blocks(); height++) {
                    LedgerBlock block = cursor.next();
                    if (block == null) {
                        throw new EOFException("the ledger ends at block " + height + ", expected " + to.blocks());
                    }
                    sink.send(block.array());
                }
            }
        }
        sink.send(to.encode());
    }

    /**
     * Checks that the local ledger is empty, or agrees with a member's ledger on all blocks that both have.
     *
     * @throws MemberRefusedException if the ledger IDs differ, or the histories have forked
     */
    public static void requireBeginningOf(MemberInfo member, MemberChannels channels, Engine engine)
            throws IOException {
        LedgerPoint head = engine.head();
        if (head == null) {
            return;
        }
        String own = String.valueOf(engine.ledgerId());
        if (!own.equals(member.ledgerId())) {
            throw new MemberRefusedException("this server holds ledger " + own + ", and the cluster of "
                    + member.nodeId() + " holds " + member.ledgerId()
                    + ". Ledgers cannot be merged, and a stand-alone server creates its own at its first"
                    + " start. To join, restart this server with a new, empty --data-dir. Keep the old"
                    + " directory if it contains data: 'blockdb-cli export' and 'import' can copy the records");
        }
        long blocks = Math.min(head.blocks(), member.blocks());
        Hash other = Task.await(MemberService.state(channels.to(member.raftAddress()), blocks, RPC_TIMEOUT_MILLIS))
                .lastHash();
        if (!other.equals(engine.pointAt(blocks).lastHash())) {
            throw new MemberRefusedException(
                    "the ledgers differ: block " + (blocks - 1) + " of this server is not that of " + member.nodeId()
                            + ", so it holds writes that this cluster never had. " + ForkRecords.ADVICE);
        }
    }

    /** Finds where the local ledger forks from that of another server, which may belong to another generation. */
    public static LedgerFork findFork(MemberInfo other, MemberChannels channels, Engine engine) throws IOException {
        Channel server = channels.toAnyCluster(other.raftAddress());
        return LedgerFork.find(
                engine,
                other.blocks(),
                blocks -> Task.await(MemberService.state(server, blocks, RPC_TIMEOUT_MILLIS))
                        .lastHash());
    }

    /** A predicate on a ledger block that may throw an {@link IOException}. */
    @FunctionalInterface
    public interface BlockTest {
        boolean passes(LedgerBlock block) throws IOException;
    }

    /**
     * Streams a server's blocks from {@code fromHeight} on, and returns the first one that passes the test, or null if
     * none does.
     */
    public static @Nullable LedgerBlock find(Channel server, long fromHeight, BlockTest test) throws IOException {
        try (PrefetchedResponses messages = MemberService.blocks(server, fromHeight)) {
            for (byte[] message; (message = messages.next()) != null; ) {
                LedgerBlock block =
                        message.length == END_LENGTH ? null : LedgerBlock.received(server.authority(), message);
                if (block == null || test.passes(block)) {
                    return block;
                }
            }
        } catch (StatusRuntimeException e) {
            throw Rpc.answered(server, e);
        }
        throw new EOFException(server.authority() + " sent blocks without an end");
    }

    /**
     * Fetches the blocks that the local ledger lacks, and returns the position in the sender's Raft log that the ledger
     * has then reached. Nothing else may change the ledger meanwhile.
     *
     * <p>The sender omits a value that is erased during the transfer, and the erasure's Raft entry may lie after the
     * returned position. The Raft entries in between could not be applied without the value, so the transfer is
     * repeated until it includes the erasure. That also holds for a value that was omitted before a restart.
     *
     * @param others the members to fetch from if the source fails, for example at a corrupt block. The final blocks and
     *     the position still come from the source
     * @param bytesPerSecond the rate limit; 0 for no limit
     */
    public static AppliedPoint fetch(
            MemberChannels channels, String source, Collection<String> others, Engine engine, long bytesPerSecond)
            throws IOException {
        for (long missingBefore = -1; ; ) {
            AppliedPoint point = fetchOnce(channels, source, others, engine, bytesPerSecond);
            long missing = engine.finishCopy();
            if (missing < 0) {
                return point;
            }
            if (missing == missingBefore) {
                throw new IOException("this ledger lacks the value of sequence " + missing + ", and " + source
                        + " has no erasure of it yet. If this persists, the ledger is corrupt: stop this server, and"
                        + " run 'blockdb-cli verify' on its data directory");
            }
            missingBefore = missing;
        }
    }

    private static AppliedPoint fetchOnce(
            MemberChannels channels, String source, Collection<String> others, Engine engine, long bytesPerSecond)
            throws IOException {
        try {
            return transfer(channels.to(source), engine, bytesPerSecond);
        } catch (MemberRefusedException e) {
            throw e;
        } catch (IOException failure) {
            LOG.debug("blocks could not be fetched from {}", source, failure);
            for (String other : others) {
                try {
                    if (!other.equals(source) && isMember(channels, other)) {
                        transfer(channels.to(other), engine, bytesPerSecond);
                        return transfer(channels.to(source), engine, bytesPerSecond);
                    }
                } catch (IOException e) {
                    failure.addSuppressed(e);
                }
            }
            throw failure;
        }
    }

    /**
     * Returns whether the server at an address has a leader. A server without one may hold a forked history, so no
     * blocks are fetched from it.
     */
    private static boolean isMember(MemberChannels channels, String address) throws IOException {
        return !MemberService.info(channels.to(address), RPC_TIMEOUT_MILLIS)
                .leader()
                .isEmpty();
    }

    private static AppliedPoint transfer(Channel from, Engine engine, long bytesPerSecond) throws IOException {
        String address = from.authority();
        long begin = System.nanoTime();
        long first = blocks(engine);
        long bytes = 0;
        try (PrefetchedResponses messages = MemberService.blocks(from, first)) {
            for (byte[] message; (message = messages.next()) != null; ) {
                if (message.length == END_LENGTH) {

                    engine.sync();
                    if (bytes > 0) {
                        LOG.info(
                                "fetched {} blocks of {} bytes from {} in {} ms",
                                blocks(engine) - first,
                                bytes,
                                address,
                                (System.nanoTime() - begin) / 1_000_000);
                    }
                    return AppliedPoint.decode(message);
                }
                bytes += message.length;
                LedgerBlock block = LedgerBlock.received(address, message);
                append(engine, block);
                if (bytesPerSecond > 0) {
                    LockSupport.parkNanos(begin + (long) (1e9 * bytes / bytesPerSecond) - System.nanoTime());
                }
            }
        } catch (StatusRuntimeException e) {
            throw Rpc.answered(from, e);
        }
        throw new EOFException(address + " sent blocks without an end");
    }

    private static void append(Engine ledger, LedgerBlock block) throws IOException {
        if (block.header().height() == blocks(ledger)) {
            ledger.appendCopied(block);
        }
    }

    /** Returns the number of blocks in a ledger, including those that readers do not see yet. */
    public static long blocks(Engine engine) {
        LedgerPoint head = engine.head();
        return head == null ? 0 : head.blocks();
    }
}
