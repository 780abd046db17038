package io.blockdb.io;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.nio.MappedByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * Limits the number of memory maps of all databases in a process, and of the file descriptors that
 * {@link DeferredMappedFile}s keep open instead of maps. Linux allows a process 65,530 maps by default. The JVM also
 * needs maps for its heap and thread stacks, and crashes if it cannot get one.
 *
 * <p>A map counts until it is unmapped. Chronicle Bytes unmaps when the file is closed. The JDK does so only after the
 * garbage collector has found the buffer unreachable, which a phantom reference reports. This class never unmaps
 * anything, and never triggers a collection.
 *
 * <p>Threading: thread-safe. Checking and counting are separate steps, so each thread can exceed the limit by one file.
 */
final class MapBudget {
    /** The maximum number of memory maps in a process: about a quarter of Linux's default {@code vm.max_map_count}. */
    static final int MAPS_MAX = 16_000;

    /**
     * The budget that the whole process shares. It allows a quarter of {@code ulimit -n} for descriptors, and looks
     * that limit up only once the maps are exhausted.
     */
    static final MapBudget PROCESS = new MapBudget(MAPS_MAX, () -> DescriptorLimit.OF_PROCESS / 4);

    private final int mapsMax;
    private final LongSupplier descriptorsMax;
    private final AtomicInteger maps = new AtomicInteger();
    private final AtomicInteger descriptors = new AtomicInteger();
    private final AtomicBoolean exhaustionLogged = new AtomicBoolean();
    private final ReferenceQueue<MappedByteBuffer> collected = new ReferenceQueue<>();

    /** Keeps the phantom references reachable. The collector would not enqueue them otherwise. */
    private final Set<Reference<MappedByteBuffer>> uncollected = ConcurrentHashMap.newKeySet();

    MapBudget(int mapsMax, LongSupplier descriptorsMax) {
        this.mapsMax = mapsMax;
        this.descriptorsMax = descriptorsMax;
    }

    /**
     * Returns whether another file may be mapped now, after deducting the maps that the garbage collector has released.
     */
    boolean allowsMap() {
        for (Reference<?> reference; (reference = collected.poll()) != null; ) {
            uncollected.remove(reference);
            unmapped();
        }
        if (maps.get() < mapsMax) {
            return true;
        }
        if (!exhaustionLogged.getAndSet(true)) {
            String advice = FileMapper.isChronicle()
                    ? ""
                    : ". To unmap closed files at once, start the JVM with " + FileMapper.JVM_FLAGS;
            LoggerFactory.getLogger(DiskFileSystem.class)
                    .info(
                            "this process has {} memory maps, so further files are read with system calls until some"
                                    + " are unmapped{}",
                            mapsMax,
                            advice);
        }
        return false;
    }

    /** Counts a new map against the budget until {@link #unmapped} is called. */
    void mapped() {
        maps.incrementAndGet();
    }

    void unmapped() {
        maps.decrementAndGet();
    }

    /** Counts a JDK map against the budget until the garbage collector has found its buffer unreachable. */
    void mappedUntilCollected(MappedByteBuffer buffer) {
        mapped();
        uncollected.add(new PhantomReference<>(buffer, collected));
    }

    /**
     * Counts an open descriptor against the budget until {@link #releaseDescriptor} is called. Returns false, and
     * counts nothing, if the limit is reached.
     */
    boolean tryKeepDescriptor() {
        long max = descriptorsMax.getAsLong();
        return descriptors.getAndUpdate(count -> count < max ? count + 1 : count) < max;
    }

    void releaseDescriptor() {
        descriptors.decrementAndGet();
    }

    /** A lazy holder for the process's limit on open files ({@code ulimit -n}). */
    private static final class DescriptorLimit {
        /** The traditional limit on open files, which is assumed if the Java runtime cannot report the actual one. */
        private static final long ASSUMED = 1024;

        static final long OF_PROCESS =
                ModuleLayer.boot().findModule("jdk.management").isPresent()
                                && ManagementFactory.getOperatingSystemMXBean()
                                        instanceof UnixOperatingSystemMXBean system
                        ? system.getMaxFileDescriptorCount()
                        : ASSUMED;
    }
}
