package io.blockdb.testing;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Lists the slow test methods that have no tag for it, in the file that the variable {@code BLOCKDB_SLOW_TESTS} names.
 * All cases of a method count together. It fails no test, because the machine may be busy.
 */
public final class SlowTests implements TestExecutionListener {
    /** Well above the half second that needs the tag, because the first test of a JVM also loads the classes. */
    private static final long SLOW_MILLIS = 3_000;

    private static final Set<String> MAY_BE_SLOW = Set.of("smoke", "gate", "full", "soak");

    private final @Nullable String file;
    private final LongSupplier nanos;

    /** By the unique id of a test. */
    private final Map<String, Long> begun = new ConcurrentHashMap<>();

    /** Called by JUnit, which finds this class through META-INF/services. */
    public SlowTests() {
        this(System.getenv("BLOCKDB_SLOW_TESTS"), System::nanoTime);
    }

    SlowTests(@Nullable String file, LongSupplier nanos) {
        this.file = file;
        this.nanos = nanos;
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        boolean isCase = test.getParentId().filter(begun::containsKey).isPresent();
        if (!isCase
                && test.getSource().orElse(null) instanceof MethodSource
                && test.getTags().stream().noneMatch(tag -> MAY_BE_SLOW.contains(tag.getName()))) {
            begun.put(test.getUniqueId(), nanos.getAsLong());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Long begin = begun.remove(test.getUniqueId());
        long millis = begin == null ? 0 : TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - begin);
        if (file != null && millis >= SLOW_MILLIS && test.getSource().orElse(null) instanceof MethodSource method) {
            String line = String.format(
                    Locale.ROOT, "%6.1f s  %s#%s\n", millis / 1e3, method.getClassName(), method.getMethodName());
            try {
                Files.writeString(Path.of(file), line, CREATE, APPEND);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
