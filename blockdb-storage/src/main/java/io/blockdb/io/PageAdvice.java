package io.blockdb.io;

import java.lang.reflect.Method;
import net.openhft.chronicle.core.Jvm;
import net.openhft.chronicle.core.OS;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Calls {@code madvise(MADV_WILLNEED)}, which starts reading mapped pages without waiting for them. Java 17 has no
 * public way to do that: {@code MappedByteBuffer.load} makes the same call, but then waits. So this class invokes the
 * JDK's native method by reflection, as Chronicle does to map a file. On a JVM without that method, prefetching is
 * disabled.
 */
final class PageAdvice {
    private static volatile @Nullable Method advise = find();

    private PageAdvice() {}

    private static @Nullable Method find() {
        try {
            return Jvm.getMethod(Class.forName("java.nio.MappedMemoryUtils"), "load0", long.class, long.class);
        } catch (ClassNotFoundException | RuntimeException | AssertionError e) {
            log(e);
            return null;
        }
    }

    /**
     * Asks the kernel to prefetch the mapped pages that cover this address range. Returns false if the call is
     * unavailable or fails.
     */
    static boolean willNeed(long address, int length) {
        Method method = advise;
        if (method == null) {
            return false;
        }
        long page = address & -OS.pageSize();
        try {
            method.invoke(null, page, address + length - page);
            return true;
        } catch (ReflectiveOperationException e) {
            advise = null;
            log(e);
            return false;
        }
    }

    private static void log(Throwable cause) {
        LoggerFactory.getLogger(DiskFileSystem.class).info("scans cannot read from the disk ahead in this JVM", cause);
    }
}
