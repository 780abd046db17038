package io.blockdb.io;

import io.blockdb.base.CorruptionException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses how files are memory-mapped: with Chronicle Bytes, which unmaps on close, if this JVM allows it, and
 * otherwise with the JDK.
 *
 * <p>Chronicle needs reflective access to two packages of the JDK. This class checks that in advance with the module
 * system, because a failed attempt would log errors and stack traces. Other problems, such as a JVM without Unsafe or a
 * missing jar, are detected when the first file is mapped.
 *
 * <p>The system property {@code blockdb.chronicle=false} selects the JDK. That suits a process that reads a few keys
 * and exits, because Chronicle is slow to start.
 *
 * <p>Threading: thread-safe.
 */
final class FileMapper {
    private static final Logger LOG = LoggerFactory.getLogger(DiskFileSystem.class);

    /** The JVM flags that Chronicle needs, for messages. */
    static final String JVM_FLAGS =
            "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED --add-opens=java.base/sun.nio.ch=ALL-UNNAMED";

    /** Whether Chronicle works, as far as is known. Changes at most once, from true to false. */
    private static volatile boolean chronicle =
            !"false".equals(System.getProperty("blockdb.chronicle")) && isOpenToChronicle();

    /**
     * Always 0. It is volatile so that the JIT compiler cannot optimise away the allocation in
     * {@link #throwPendingFault}.
     */
    private static volatile int zero;

    private FileMapper() {}

    /** Maps a non-empty file. If the budget allows no further map, returns a {@link DeferredMappedFile} instead. */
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
                // Retry with the JDK. If that works, Chronicle is at fault and is disabled. Otherwise the JDK's
                // exception propagates.
                MappedFile mapped = JdkMappedFile.map(file, size, budget);
                disableChronicle(e.toString());
                return mapped;
            }
        }
        return JdkMappedFile.map(file, size, budget);
    }

    /**
     * Returns whether files are mapped with Chronicle Bytes. This may still turn false if Chronicle fails to map a
     * file.
     */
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
     * Throws the pending {@link InternalError} if a preceding read of mapped memory hit an unreadable page (SIGBUS).
     * Must be called after every such read.
     *
     * <p>Otherwise the JVM only records a fault in compiled code, and throws later, at the thread's next call into the
     * VM. Until then the reader continues with invalid data, and if the error interrupts locking code, the lock is
     * never released (seen with Java 17 in Chronicle's close). Allocating a two-dimensional array whose lengths the
     * compiler cannot predict always calls into the VM, and takes about 40 ns. Safepoint polls, native methods and
     * large allocations do not help.
     */
    static void throwPendingFault() {
        int unknown = zero;
        if (new byte[unknown][unknown].length != 0) {
            throw new AssertionError("zero is " + unknown);
        }
    }

    /** Returns the file name without its directory, for messages about a mapped file. */
    static String name(Path file) {
        Path name = file.getFileName();
        return name == null ? file.toString() : name.toString();
    }

    /** Creates the exception for a mapped page that cannot be read, with the file's expected and current length. */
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
