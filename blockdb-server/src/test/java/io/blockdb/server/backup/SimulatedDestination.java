package io.blockdb.server.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.db.fixtures.MemoryBucket;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Where the simulated servers write their backup: a versioned object store, or the real directory bucket on a disk that
 * can be unmounted between any two file operations. Requests can be slow, fail before or after they take effect, and
 * take effect after their sender has died.
 */
final class SimulatedDestination {
    static final String LEASE = "values/writer/";

    private static final Path MOUNT_POINT = Path.of("/mnt/backup");
    private static final Set<String> WRITES = Set.of("put", "delete", "deleteVersions");
    private static final Set<String> READS = Set.of("get", "read", "readRange", "list", "versions", "versionsOf");

    /** As long as the three attempts of an S3 request may take. */
    private static final int SLOW_SECONDS_MAX = 90;

    private final BackupHistory history;
    private final SimulatedScheduler scheduler;
    private final Random random;

    /** Null if the destination is a directory. */
    private final MemoryBucket store;

    private final MemoryFileSystem disk = new MemoryFileSystem();

    /** What appears at the mount point while the disk is not mounted. */
    private final MemoryFileSystem rootVolume = new MemoryFileSystem();

    private boolean mounted = true;
    private boolean inRequest;
    private long restorableBlocks;
    private boolean begun;
    private boolean hadRestorePoint;
    private boolean emptied;

    /** When the last injected fault stops having an effect, by the scheduler's clock. */
    private long disturbedUntil = Long.MIN_VALUE / 2;

    /** If positive, the disk is unmounted, or the object store emptied, before that operation from now. */
    private int operationsUntilLoss;

    boolean unavailable;

    /** One in so many requests is slow or fails; 0 for none. */
    int faultOneIn;

    /** Kills the sender of the next write whose name has this prefix, and lets that write land later. Null for none. */
    String lateWrite;

    SimulatedDestination(BackupHistory history, boolean directory) throws IOException {
        this.history = history;
        this.scheduler = history.scheduler;
        this.random = history.random;
        this.store = directory ? null : new MemoryBucket(history::trueTime);
        disk.createDirectories(MOUNT_POINT);
        rootVolume.createDirectories(MOUNT_POINT);
    }

    @SuppressWarnings("unchecked") // The proxy implements exactly this type.
    static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return (T) Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler);
    }

    static Object invoke(Object target, Method method, Object[] arguments) throws IOException {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) e.getCause();
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private Bucket directoryOn(FileSystem files) {
        return Buckets.directory(Environment.system().withFileSystem(files), MOUNT_POINT);
    }

    /** The backup itself, without faults, and also while its disk is not mounted. */
    Bucket actual() {
        return store != null ? store : directoryOn(disk);
    }

    /** What a restore from the backup's URL would find now. */
    Bucket visible() {
        return mounted ? actual() : directoryOn(rootVolume);
    }

    /** The bucket as one server process reaches it. */
    Bucket connect(SimulatedServer server) {
        FileSystem mountable = proxy(FileSystem.class, (self, method, arguments) -> {
            countOperation();
            return invoke(mounted ? disk : rootVolume, method, arguments);
        });
        return faulty(server, store != null ? store : directoryOn(mountable));
    }

    private Bucket faulty(SimulatedServer server, Bucket bucket) {
        return proxy(Bucket.class, (self, method, arguments) -> {
            if (method.getReturnType() == Bucket.class) {
                return history.regression == BackupRegression.UNGUARDED_DIRECTORY
                        ? self
                        : faulty(server, (Bucket) invoke(bucket, method, arguments));
            }
            boolean request = WRITES.contains(method.getName()) || READS.contains(method.getName());
            return request && !inRequest ? send(server, bucket, method, arguments) : invoke(bucket, method, arguments);
        });
    }

    private Object send(SimulatedServer server, Bucket bucket, Method method, Object[] arguments) throws IOException {
        server.requireAlive();
        String name = arguments[0] instanceof String text ? text : "";
        boolean write = WRITES.contains(method.getName());
        if (write && lateWrite != null && name.startsWith(lateWrite)) {
            lateWrite = null;
            landLater(server, bucket, method, arguments);
            server.crash();
            server.requireAlive();
        }
        if (unavailable) {
            disturb(0);
            throw new Bucket.UnavailableException("the bucket is unavailable");
        }
        if (faultOneIn > 0 && random.nextInt(faultOneIn) == 0) {
            return sendWithFault(server, bucket, method, arguments);
        }
        if (write) {
            scheduler.sleep(Duration.ofMillis(random.nextInt(4) * 10L));
        }
        return execute(server, bucket, method, arguments);
    }

    private Object sendWithFault(SimulatedServer server, Bucket bucket, Method method, Object[] arguments)
            throws IOException {
        boolean write = WRITES.contains(method.getName());
        disturb(0);
        switch (random.nextInt(write ? 6 : 3)) {
            case 0 -> {
                delay();
                return execute(server, bucket, method, arguments);
            }
            case 1 -> {
                Object response = execute(server, bucket, method, arguments);
                delay();
                return response;
            }
            case 2 -> throw new Bucket.UnavailableException("the request was lost");
            case 3 -> {
                execute(server, bucket, method, arguments);
                throw new Bucket.UnavailableException("the response was lost");
            }
            case 4 -> {
                landLater(server, bucket, method, arguments);
                throw new Bucket.UnavailableException("the request has timed out");
            }
            default -> {
                execute(server, bucket, method, arguments);
                server.crash();
                throw new SimulatedScheduler.Killed();
            }
        }
    }

    private long slowNanos() {
        long nanos = Duration.ofSeconds(1 + random.nextInt(random.nextBoolean() ? 15 : SLOW_SECONDS_MAX))
                .toNanos();
        disturb(nanos);
        return nanos;
    }

    private void delay() {
        scheduler.sleep(slowNanos());
    }

    private void landLater(SimulatedServer server, Bucket bucket, Method method, Object[] arguments) {
        scheduler.schedule(slowNanos(), SimulatedScheduler.WORLD, () -> {
            history.trace("a late request of", server, "lands");
            try {
                execute(server, bucket, method, arguments);
            } catch (IOException e) {
                history.trace("  and fails");
            }
        });
    }

    private Object execute(SimulatedServer server, Bucket bucket, Method method, Object[] arguments)
            throws IOException {
        if (store != null) {
            countOperation();
        }
        String created =
                method.getName().equals("put") && !exists((String) arguments[0]) ? (String) arguments[0] : null;
        inRequest = true;
        try {
            return invoke(bucket, method, arguments);
        } finally {
            inRequest = false;
            if (created != null && exists(created)) {
                stored(server, created);
            }
        }
    }

    private boolean exists(String name) throws IOException {
        return actual().read(name, null, 0) != null;
    }

    private void stored(SimulatedServer server, String name) throws IOException {
        history.trace(server, "stores", name);
        begun = true;
        if (name.startsWith("points/")) {
            List<BackupEnd.Shard> end =
                    ContinuousBackup.endOf(actual(), BackupEncryption.NONE).shards();
            restorableBlocks = end.get(0).blocks();
            hadRestorePoint = true;
        }
        // A lease object with an outdated number takes nothing from the holder.
        if (!name.startsWith(LEASE) || actual().list(LEASE, "", 1).contains(name)) {
            history.invariants.stored(server, name);
        }
    }

    boolean isLeaseReleased() throws IOException {
        List<String> newest = actual().list(LEASE, "", 1);
        return newest.isEmpty() || !new String(actual().get(newest.get(0), 1 << 10), ISO_8859_1).contains("process");
    }

    // ---- Unmounting and emptying

    /** Unmounts the disk, or empties the object store, before one of the next operations. */
    void loseSoon() {
        operationsUntilLoss = 1 + random.nextInt(store != null ? 30 : 400);
    }

    private void countOperation() {
        if (operationsUntilLoss > 0 && --operationsUntilLoss == 0 && hadRestorePoint) {
            disturb(0);
            if (store != null) {
                empty();
            } else {
                history.trace("the disk is unmounted");
                mounted = false;
            }
        }
    }

    /** Deletes all objects of the object store. */
    void empty() {
        history.trace("the bucket is emptied");
        store.names("").forEach(store::lose);
        emptied = true;
    }

    void mount() {
        operationsUntilLoss = 0;
        if (!mounted) {
            history.trace("the disk is mounted");
            mounted = true;
            disturb(0);
        }
    }

    /** Whether the backup's objects were all deleted at some time. */
    boolean wasEmptied() {
        return emptied;
    }

    boolean hasBegun() {
        return begun;
    }

    boolean hadRestorePoint() {
        return hadRestorePoint;
    }

    /** How many blocks the newest restore point has, or had before the bucket was emptied. */
    long restorableBlocks() {
        return restorableBlocks;
    }

    private void disturb(long nanos) {
        disturbedUntil = Math.max(disturbedUntil, scheduler.now() + nanos);
    }

    /** Whether no fault has had an effect during the last period, apart from a loss that began earlier. */
    boolean isQuietFor(Duration period) {
        return scheduler.now() - disturbedUntil >= period.toNanos();
    }

    boolean worksFor(Duration period) {
        return isQuietFor(period) && mounted && !emptied && !unavailable;
    }

    List<Path> filesInMountPoint() throws IOException {
        return filesBelow(rootVolume, MOUNT_POINT);
    }

    private static List<Path> filesBelow(MemoryFileSystem files, Path path) throws IOException {
        if (!files.isDirectory(path)) {
            return List.of(path);
        }
        List<Path> found = new ArrayList<>();
        for (String name : files.list(path)) {
            found.addAll(filesBelow(files, path.resolve(name)));
        }
        return Collections.unmodifiableList(found);
    }

    /** The names of the objects or files of which any version contains some bytes. */
    List<String> containing(byte[] bytes) throws IOException {
        if (store != null) {
            return store.having(bytes);
        }
        List<String> found = new ArrayList<>();
        for (Path file : filesBelow(disk, MOUNT_POINT)) {
            if (new String(disk.content(file), ISO_8859_1).contains(new String(bytes, ISO_8859_1))) {
                found.add(file.toString());
            }
        }
        return found;
    }
}
