package io.blockdb.raft;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Engine;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.raft.MemberService.BlockSink;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies blocks from one member to another. The receiver checks each block as if a stranger had sent it.
 *
 * <p>After the blocks comes a message of 24 bytes: term, index and number of blocks of the {@link AppliedPoint} that they reach. A
 * block is always longer.
 */
final class CatchUp {
    private static final Logger LOG = LoggerFactory.getLogger(CatchUp.class);
    private static final int END_LENGTH = 3 * Long.BYTES;

    private static final long ANSWER_MILLIS = 1_000;

    private CatchUp() {}

    /** Appends blocks while nothing else changes the ledger. */
    @FunctionalInterface
    interface Target {
        void append(LedgerStateMachine.BlockAppender appender) throws IOException;

        /** How fast blocks may come; 0: without a limit. */
        default long bytesPerSecond() {
            return 0;
        }
    }

    /** Sends the blocks from a height up to a point, and the point. */
    static void send(Engine engine, long fromHeight, AppliedPoint to, BlockSink sink) throws IOException {
        if (fromHeight > to.blocks()) {
            throw new MemberRefusedException("your ledger has " + fromHeight + " blocks, the cluster's has "
                    + to.blocks() + ": it holds writes that this cluster never had. Move its data directory aside and"
                    + " start again with an empty one");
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
        sink.send(ByteBuffer.allocate(END_LENGTH)
                .putLong(to.term())
                .putLong(to.index())
                .putLong(to.blocks())
                .array());
    }

    /**
     * Fetches what a ledger lacks; returns the point of the sender's log that it then has reached.
     *
     * @param others members that are asked if the source fails, for example at a damaged block. The source still sends
     *     the end
     */
    static AppliedPoint fetch(Channels channels, String source, Collection<String> others, Engine engine, Target target)
            throws IOException {
        try {
            return fetch(channels.to(source), source, engine, target);
        } catch (MemberRefusedException e) {
            throw e;
        } catch (IOException failure) {
            LOG.warn("blocks could not be fetched from {}: {}", source, failure.getMessage());
            for (String other : others) {
                try {
                    if (!other.equals(source) && isMember(channels, other)) {
                        fetch(channels.to(other), other, engine, target);
                        return fetch(channels.to(source), source, engine, target);
                    }
                } catch (IOException e) {
                    failure.addSuppressed(e);
                }
            }
            throw failure;
        }
    }

    /** A server that follows no leader may hold another history. */
    private static boolean isMember(Channels channels, String address) throws IOException {
        return !MemberService.info(channels.to(address), address, ANSWER_MILLIS)
                .leader()
                .isEmpty();
    }

    private static AppliedPoint fetch(Channel from, String address, Engine engine, Target target) throws IOException {
        long begin = System.nanoTime();
        long first = blocks(engine);
        long bytes = 0;
        try (ReadAhead messages = MemberService.blocks(from, first)) {
            for (byte[] message; (message = messages.next()) != null; ) {
                if (message.length == END_LENGTH) {
                    ByteBuffer end = ByteBuffer.wrap(message);
                    target.append(Engine::sync);
                    if (bytes > 0) {
                        LOG.info(
                                "fetched {} blocks of {} bytes from {} in {} ms",
                                blocks(engine) - first,
                                bytes,
                                address,
                                (System.nanoTime() - begin) / 1_000_000);
                    }
                    return new AppliedPoint(end.getLong(), end.getLong(), end.getLong());
                }
                bytes += message.length;
                LedgerBlock block = LedgerBlock.received(address, message);
                target.append(ledger -> append(ledger, block));
                if (target.bytesPerSecond() > 0) {
                    LockSupport.parkNanos(begin + (long) (1e9 * bytes / target.bytesPerSecond()) - System.nanoTime());
                }
            }
        } catch (StatusRuntimeException e) {
            throw MemberService.answered(address, e);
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
    static long blocks(Engine engine) {
        LedgerPoint head = engine.head();
        return head == null ? 0 : head.blocks();
    }
}
