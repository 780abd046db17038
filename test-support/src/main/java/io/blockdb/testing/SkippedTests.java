package io.blockdb.testing;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Reports each skipped test with its reason, because Maven only counts them. The line goes to standard error, and into
 * the file that the property {@code blockdb.skipped} names. The build prints that file at its end.
 */
public final class SkippedTests implements TestExecutionListener {
    /** Called by JUnit, which finds this class through META-INF/services. */
    public SkippedTests() {}

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        report(test, reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
            report(test, result.getThrowable().map(Throwable::getMessage).orElse("no reason was given"));
        }
    }

    private static void report(TestIdentifier test, String reason) {
        String line = "Skipped " + name(test) + ": " + reason.replaceFirst("^Assumption failed: ", "");
        System.err.println(line);
        String file = System.getProperty("blockdb.skipped");
        if (file != null) {
            try {
                Path path = Path.of(file).toAbsolutePath().normalize();
                Files.createDirectories(path.getParent());
                Files.writeString(path, line + "\n", CREATE, APPEND);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static String name(TestIdentifier test) {
        Object source = test.getSource().orElse(null);
        if (source instanceof MethodSource method) {
            return method.getJavaClass().getSimpleName() + "#" + method.getMethodName();
        }
        return source instanceof ClassSource type ? type.getJavaClass().getSimpleName() : test.getDisplayName();
    }
}
