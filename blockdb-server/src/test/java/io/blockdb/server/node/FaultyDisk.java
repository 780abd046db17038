package io.blockdb.server.node;

import io.blockdb.io.DiskFileSystem;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MappedFile;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.UncachedFile;
import io.blockdb.io.WritableFile;
import io.blockdb.raft.RaftMember;
import io.blockdb.testing.HangingRaftLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The real disk, which fails, fills up and stalls when it is told to.
 *
 * <p>Threading: any thread.
 */
public final class FaultyDisk implements FileSystem {
    private final FileSystem real = new DiskFileSystem();
    private final Map<Path, Integer> existenceChecks = new ConcurrentHashMap<>();
    private volatile Rule rule = (operation, file) -> false;
    private volatile long usable = -1;
    private volatile long usableForLedger = -1;
    private volatile CompletableFuture<?> syncs = CompletableFuture.completedFuture(null);
    private volatile @Nullable CountDownLatch gate;

    /** What can be made to fail. */
    public enum Operation {
        CREATE,
        WRITE,
        SYNC,
        RENAME
    }

    /** Decides what fails. */
    @FunctionalInterface
    public interface Rule {
        boolean fails(Operation operation, String file);
    }

    /** An environment on this disk; the clock and the randomness are the system's. */
    public Environment environment() {
        Environment system = Environment.system();
        return new Environment(this, system.clock(), system.randomness());
    }

    /** From now on what meets the rule fails. */
    public void failWhen(Rule next) {
        rule = next;
    }

    /** What meets the rule first fails, and nothing after it. */
    public void failOnce(Rule next) {
        AtomicBoolean failed = new AtomicBoolean();
        rule = (operation, file) -> next.fails(operation, file) && failed.compareAndSet(false, true);
    }

    /** From now on nothing fails. */
    public void heal() {
        rule = (operation, file) -> false;
    }

    /** How often somebody has asked whether this file exists. */
    public int existenceChecks(Path file) {
        return existenceChecks.getOrDefault(file, 0);
    }

    /** What is said to be free; -1: what is. */
    public void setUsable(long bytes) {
        usable = bytes;
    }

    /** From now on {@code ledger/} is a volume of its own, with this free space. */
    public void setUsableForLedger(long bytes) {
        usableForLedger = bytes;
    }

    /** From now on whoever opens a file for reading waits. */
    public void stall() {
        gate = new CountDownLatch(1);
    }

    /** From now on no sync returns, also not those of the Raft logs that a node has open. */
    public void hang(Node node) {
        if (syncs.isDone()) {
            syncs = new CompletableFuture<>();
        }
        NodeShards shards = node.shards();
        for (int shard = 0; shard < (shards == null ? 1 : shards.count()); shard++) {
            RaftMember replica = ((ReplicaNode) node.ledger(shard)).started();
            if (replica != null) {
                HangingRaftLog.until(syncs, replica);
            }
        }
    }

    /** Nobody waits any more. */
    public void goOn() {
        syncs.complete(null);
        CountDownLatch held = gate;
        gate = null;
        if (held != null) {
            held.countDown();
        }
    }

    private void check(Operation operation, Path file) throws IOException {
        if (rule.fails(operation, file.toString())) {
            throw new IOException(file + ": Input/output error, injected into " + operation);
        }
    }

    private void await() throws IOException {
        CountDownLatch held = gate;
        try {
            if (held != null) {
                held.await();
            }
        } catch (InterruptedException e) {
            throw new IOException("interrupted", e);
        }
    }

    private WritableFile faulty(Path path, WritableFile file) {
        return new WritableFile() {
            @Override
            public void write(long position, byte[] source, int offset, int length) throws IOException {
                check(Operation.WRITE, path);
                file.write(position, source, offset, length);
            }

            @Override
            public void truncate(long size) throws IOException {
                file.truncate(size);
            }

            @Override
            public void sync() throws IOException {
                syncs.join();
                check(Operation.SYNC, path);
                file.sync();
            }

            @Override
            public long size() throws IOException {
                return file.size();
            }

            @Override
            public void close() throws IOException {
                file.close();
            }
        };
    }

    @Override
    public ReadableFile openForReading(Path file) throws IOException {
        await();
        return real.openForReading(file);
    }

    @Override
    public UncachedFile openUncached(Path file) throws IOException {
        return real.openUncached(file);
    }

    @Override
    public WritableFile create(Path file) throws IOException {
        check(Operation.CREATE, file);
        return faulty(file, real.create(file));
    }

    @Override
    public WritableFile createPrivate(Path file) throws IOException {
        check(Operation.CREATE, file);
        return faulty(file, real.createPrivate(file));
    }

    @Override
    public WritableFile openForWriting(Path file) throws IOException {
        return faulty(file, real.openForWriting(file));
    }

    @Override
    public MappedFile map(Path file) throws IOException {
        return real.map(file);
    }

    @Override
    public boolean exists(Path path) throws IOException {
        existenceChecks.merge(path, 1, Integer::sum);
        return real.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        return real.isDirectory(path);
    }

    @Override
    public @Nullable Path linkTarget(Path path) throws IOException {
        return real.linkTarget(path);
    }

    @Override
    public long size(Path file) throws IOException {
        return real.size(file);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return real.list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        real.createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        check(Operation.RENAME, from);
        real.rename(from, to);
    }

    @Override
    public void move(Path from, Path to) throws IOException {
        real.move(from, to);
    }

    @Override
    public boolean link(Path existing, Path link) throws IOException {
        return real.link(existing, link);
    }

    @Override
    public void delete(Path file) throws IOException {
        real.delete(file);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        syncs.join();
        real.syncDirectory(directory);
    }

    @Override
    public long usableSpace(Path path) throws IOException {
        long said = isOnLedgerVolume(path) ? usableForLedger : usable;
        return said < 0 ? real.usableSpace(path) : said;
    }

    private boolean isOnLedgerVolume(Path path) {
        return usableForLedger >= 0 && path.endsWith("ledger");
    }

    @Override
    public boolean isSameVolume(Path one, Path other) {
        return isOnLedgerVolume(one) == isOnLedgerVolume(other);
    }

    @Override
    public @Nullable Lock lock(Path file, boolean shared) throws IOException {
        return real.lock(file, shared);
    }
}
