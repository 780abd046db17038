package io.blockdb.raft.rules;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.Channel;
import java.nio.channels.FileChannel;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.TransferLeadership;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.util.AwaitForSignal;

/**
 * What Ratis and BlockDB call instead of the methods with these names: see {@link HookingClassLoader}. A sync that no
 * hook sees counts as not done, so it raises an alarm and hides nothing.
 */
public final class Hooks {
    private static final Map<Channel, OpenFile> OPEN = Collections.synchronizedMap(new WeakHashMap<>());

    private static final StackWalker CALLERS = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private record OpenFile(Incarnation owner, Disk.Inode inode) {}

    private Hooks() {}

    /** Forgets the files of a closed member. It still refers to its channels, so their weak keys would never expire. */
    static void forget(Incarnation closed) {
        OPEN.values().removeIf(file -> file.owner.equals(closed));
    }

    // ---- Files

    public static FileChannel open(Path path, OpenOption... options) throws IOException {
        return opened(path, FileChannel.open(path, options));
    }

    public static AsynchronousFileChannel open(
            Path path, Set<? extends OpenOption> options, ExecutorService executor, FileAttribute<?>... attributes)
            throws IOException {
        return opened(path, AsynchronousFileChannel.open(path, options, executor, attributes));
    }

    /** Java cannot declare both methods {@code open} that differ only in their results in one class. */
    public static final class Asynchronous {
        private Asynchronous() {}

        public static AsynchronousFileChannel open(Path path, OpenOption... options) throws IOException {
            return opened(path, AsynchronousFileChannel.open(path, options));
        }
    }

    private static <C extends Channel> C opened(Path path, C channel) {
        Incarnation owner = Incarnation.owning(path);
        if (owner != null) {
            OPEN.put(channel, new OpenFile(owner, owner.disk.inode(path)));
        }
        return channel;
    }

    public static int write(FileChannel channel, ByteBuffer bytes) throws IOException {
        pass(channel, "write");
        return channel.write(bytes);
    }

    public static FileChannel truncate(FileChannel channel, long size) throws IOException {
        pass(channel, "truncate");
        return channel.truncate(size);
    }

    public static void force(FileChannel channel, boolean metadata) throws IOException {
        sync(channel);
    }

    public static void force(AsynchronousFileChannel channel, boolean metadata) throws IOException {
        sync(channel);
    }

    /** Only the record of the disk counts, so the real disk need not sync. */
    private static void sync(Channel channel) throws IOException {
        OpenFile file = pass(channel, "sync");
        if (file != null) {
            file.owner.disk.sync(file.inode);
        }
    }

    private static OpenFile pass(Channel channel, String operation) throws IOException {
        OpenFile file = OPEN.get(channel);
        if (file != null) {
            file.owner.beforeFileOperation(file.inode.path(), operation);
        }
        return file;
    }

    public static Path move(Path from, Path to, CopyOption... options) throws IOException {
        Incarnation owner = Incarnation.owning(from);
        if (owner == null) {
            return Files.move(from, to, options);
        }
        owner.beforeFileOperation(to, "rename");
        return owner.disk.move(from, to, options);
    }

    public static void delete(Path path) throws IOException {
        Incarnation owner = Incarnation.owning(path);
        if (owner == null) {
            Files.delete(path);
        } else {
            owner.beforeFileOperation(path, "delete");
            owner.disk.delete(path);
        }
    }

    public static boolean deleteIfExists(Path path) throws IOException {
        boolean exists = Files.exists(path);
        if (exists) {
            delete(path);
        }
        return exists;
    }

    // ---- Connections

    public static Server build(NettyServerBuilder builder) {
        Incarnation owner = Incarnation.starting();
        Server server = builder.intercept(new ReceiverGate(owner)).build();
        owner.atDeath(server::shutdownNow);
        return server;
    }

    public static ManagedChannel build(NettyChannelBuilder builder) {
        return SenderGate.around(builder);
    }

    // ---- Ratis

    /** Small buffers make a start cheap. */
    public static RaftServer.Builder setProperties(RaftServer.Builder builder, RaftProperties properties) {
        properties.set("raft.server.log.preallocated.size", "4KB");
        properties.set("raft.server.log.appender.buffer.byte-limit", "1MB");
        properties.set("raft.server.log.write.buffer.size", "1025KB");
        return builder.setProperties(properties);
    }

    /** A follower calls this after it has checked the leader's term. */
    public static List<CompletableFuture<Long>> append(RaftLog log, List<LogEntryProto> entries) {
        Incarnation owner = Incarnation.named(((RaftLogBase) log).getName());
        if (owner != null) {
            owner.beforeAppend();
        }
        return log.append(entries);
    }

    public static boolean updateCommitIndex(RaftLog log, long index, long term, boolean leads) {
        if (!log.updateCommitIndex(index, term, leads)) {
            return false;
        }
        String name = ((RaftLogBase) log).getName();
        Incarnation owner = Incarnation.named(name);
        TermIndex entry = log.getTermIndex(log.getLastCommittedIndex());
        if (owner != null && owner.isAlive() && entry != null) {
            String group = name.substring(name.indexOf('@') + 1, name.lastIndexOf('-'));
            owner.rules().committed(owner.node, group, new Entry(entry.getTerm(), entry.getIndex()), leads);
        }
        return true;
    }

    /**
     * A leader that hands over takes another path if its request has failed before it looks. That is a race of two threads, which
     * the looking one loses here unless a fault holds the request.
     */
    public static boolean isCompletedExceptionally(CompletableFuture<?> request) {
        if (CALLERS.getCallerClass() == TransferLeadership.class) {
            request.handle((answer, failure) -> true)
                    .completeOnTimeout(false, 1, TimeUnit.SECONDS)
                    .join();
        }
        return request.isCompletedExceptionally();
    }

    /** The thread of an appender calls this once in each round. */
    public static boolean await(AwaitForSignal signal, long time, TimeUnit unit) throws InterruptedException {
        Incarnation owner = Incarnation.named(Thread.currentThread().getName());
        if (owner != null && owner.isAlive()) {
            owner.rules().appenderWaits(time);
        }
        return signal.await(time, unit);
    }
}
