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
 * Copies blocks from one member to another. The receiver checks each block as if a stranger had sent it.
 *
 * <p>After the blocks comes a message of 24 bytes: term, index and number of blocks of the {@link AppliedPoint} that
 * they reach. A block is always longer.
 */
public final class BlockTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(BlockTransfer.class);
    private static final int END_LENGTH = 3 * Long.BYTES;

    private static final long ANSWER_MILLIS = 3_000;

    private BlockTransfer() {}

    /** Sends the blocks from a height up to a point, and the point. */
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
     * Fails unless a ledger is the beginning of a member's.
     *
     * @throws MemberRefusedException if it is another ledger, or has another history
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
        Hash other = Task.await(MemberService.state(channels.to(member.raftAddress()), blocks, ANSWER_MILLIS))
                .lastHash();
        if (!other.equals(engine.pointAt(blocks).lastHash())) {
            throw new MemberRefusedException(
                    "the ledgers differ: block " + (blocks - 1) + " of this server is not that of " + member.nodeId()
                            + ", so it holds writes that this cluster never had. " + ForkRecords.ADVICE);
        }
    }

    /** Where a ledger leaves that of a server, which may belong to another generation. */
    public static LedgerFork findFork(MemberInfo other, MemberChannels channels, Engine engine) throws IOException {
        Channel server = channels.toAnyCluster(other.raftAddress());
        return LedgerFork.find(
                engine,
                other.blocks(),
                blocks -> Task.await(MemberService.state(server, blocks, ANSWER_MILLIS))
                        .lastHash());
    }

    /** A question about a block. */
    @FunctionalInterface
    public interface BlockTest {
        boolean passes(LedgerBlock block) throws IOException;
    }

    /** The first block of a server, from a height on, that passes a test; null if none does. */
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
     * Fetches what a ledger lacks; returns the point of the sender's log that it then has reached. Nothing else may
     * change the ledger meanwhile.
     *
     * <p>The sender leaves out a value that is erased during the transfer, and its erasure may lie after the point.
     * Entries up to the erasure could not be applied without the value, so the transfer goes on until it has the
     * erasure.
     *
     * @param others members that are asked if the source fails, for example at a damaged block. The source still sends
     *     the end
     * @param bytesPerSecond how fast blocks may come; 0: without a limit
     */
    public static AppliedPoint fetch(
            MemberChannels channels, String source, Collection<String> others, Engine engine, long bytesPerSecond)
            throws IOException {
        for (; ; ) {
            long before = blocks(engine);
            AppliedPoint point = fetchOnce(channels, source, others, engine, bytesPerSecond);
            if (engine.publishedBlocks() == blocks(engine)) {
                return point;
            }
            if (blocks(engine) == before) {
                throw new IOException(source + " does not have the erasure of a value yet that this ledger lacks");
            }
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

    /** A server that follows no leader may hold another history. */
    private static boolean isMember(MemberChannels channels, String address) throws IOException {
        return !MemberService.info(channels.to(address), ANSWER_MILLIS).leader().isEmpty();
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
            ledger.appendVerified(block);
            ledger.publish(block.position());
        }
    }

    /** Number of blocks of a ledger. */
    public static long blocks(Engine engine) {
        LedgerPoint head = engine.head();
        return head == null ? 0 : head.blocks();
    }
}
