package io.blockdb.io;

import io.blockdb.base.CorruptionException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses how files are mapped: with Chronicle Bytes, which unmaps on close, if this JVM allows it, otherwise with the
 * JDK.
 *
 * <p>Chronicle needs access to two packages of the JDK. This class asks the module system for it, because a failed
 * attempt would log errors and stack traces. Other obstacles (a JVM without Unsafe, a missing jar) show up at the first
 * file.
 *
 * <p>The system property {@code blockdb.chronicle=false} chooses the JDK. That suits a process that reads a few keys
 * and ends, because Chronicle takes long to start.
 *
 * <p>Threading: any thread.
 */
final class FileMapper {
    private static final Logger LOG = LoggerFactory.getLogger(DiskFileSystem.class);

    /** The JVM flags that Chronicle needs, for messages. */
    static final String JVM_FLAGS =
            "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED --add-opens=java.base/sun.nio.ch=ALL-UNNAMED";

    /** Whether Chronicle works, as far as is known. Changes at most once, from true to false. */
    private static volatile boolean chronicle =
            !"false".equals(System.getProperty("blockdb.chronicle")) && isOpenToChronicle();

    /** Always 0, but the compiler cannot know that. */
    private static volatile int zero;

    private FileMapper() {}

    /** Maps a file, or defers that while the budget allows no further map. */
    static MappedFile map(Path file, MapBudget budget) throws IOException {
        long size = Files.size(file);
        if (size == 0) {
            throw new CorruptionException(name(file), 0, 0, "the file is empty");
        }
        return budget.allowsMap() ? mapNow(file, size, budget) : new DeferredMappedFile(file, size, budget);
    }

    /** Maps the first {@code size} bytes of a file, and counts the map in the budget. */
    static MappedFile mapNow(Path file, long size, MapBudget budget) throws IOException {
        if (chronicle) {
            try {
                return ChronicleMappedFile.map(file, size, budget);
            } catch (RuntimeException | LinkageError | AssertionError e) {
                // If the JDK can map this file, the problem is Chronicle. Otherwise this throws.
                MappedFile mapped = JdkMappedFile.map(file, size, budget);
                disableChronicle(e.toString());
                return mapped;
            }
        }
        return JdkMappedFile.map(file, size, budget);
    }

    /** Whether files are mapped by Chronicle Bytes, as far as is known. */
    static boolean isChronicle() {
        return chronicle;
    }

    private static boolean isOpenToChronicle() {
        Module reader = net.openhft.chronicle.bytes.MappedFile.class.getModule();
        for (String needed : new String[] {"java.lang.reflect", "sun.nio.ch"}) {
            if (!Object.class.getModule().isOpen(needed, reader)) {
                logFallback("start the JVM with --add-opens=java.base/" + needed + "=ALL-UNNAMED to use it");
                return false;
            }
        }
        return true;
    }

    private static synchronized void disableChronicle(String reason) {
        if (chronicle) {
            chronicle = false;
            logFallback(reason);
        }
    }

    private static void logFallback(String reason) {
        LOG.info("Chronicle Bytes cannot map files in this JVM, so the JDK does it: {}", reason);
    }

    /**
     * Must be called after every read of mapped memory. If a page was missing, this throws the {@link InternalError}.
     *
     * <p>Without this, the JVM only records the fault of a load in compiled code, and throws later, at the thread's
     * next call into the VM. Until then readers continue with invalid data, and if the error interrupts locking code,
     * the lock is never released (seen with Java 17 in Chronicle's close). Allocating an array of arrays whose lengths
     * the compiler does not know always calls into the VM, and takes about 40 ns. Safepoint polls, native methods and
     * large allocations do not help.
     */
    static void throwPendingFault() {
        int unknown = zero;
        if (new byte[unknown][unknown].length != 0) {
            throw new AssertionError("zero is " + unknown);
        }
    }

    /** The name of a mapped file in messages. */
    static String name(Path file) {
        Path name = file.getFileName();
        return name == null ? file.toString() : name.toString();
    }

    /** The exception for a mapped page that cannot be read. */
    static CorruptionException unreadable(Path file, long size, long offset, long length, InternalError error) {
        return new CorruptionException(
                name(file),
                offset,
                length,
                "mapped page cannot be read: expected " + size + " bytes, found " + now(file),
                error);
    }

    private static String now(Path file) {
        try {
            return Files.size(file) + " (truncated while mapped, or the device fails)";
        } catch (IOException e) {
            return "none: " + e;
        }
    }
}
