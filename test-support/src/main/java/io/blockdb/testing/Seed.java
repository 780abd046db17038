package io.blockdb.testing;

import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Random numbers for repeatable tests. {@code -Dblockdb.seed} or the variable {@code TEST_SEED} sets the seed. Otherwise
 * it is fixed, so that a newcomer runs cases that have passed; only the profiles full and soak draw a new one. A failing
 * test prints the command that repeats it. JUnit finds this class through META-INF/services, so a test only has to call
 * {@link #random}.
 *
 * <p>Threading: call it on the test's own thread.
 */
public final class Seed implements AfterEachCallback {
    private static final String PROPERTY = "blockdb.seed";
    private static final long FIXED = 1;

    /** The seed of the running test. */
    private static final ThreadLocal<Long> DRAWN = new ThreadLocal<>();

    /** Called by JUnit. */
    public Seed() {}

    /** The seed of this test. */
    public static long value() {
        Long seed = DRAWN.get();
        if (seed == null) {
            String ofRun = System.getenv().getOrDefault("TEST_SEED", "");
            long unset = Sample.isFull() ? new Random().nextLong() : FIXED;
            seed = Long.getLong(PROPERTY, ofRun.isEmpty() ? unset : Long.parseLong(ofRun));
            DRAWN.set(seed);
        }
        return seed;
    }

    /** A generator with the seed of this test; a second call within the same test gives an equal generator. */
    public static Random random() {
        return new Random(value());
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Long seed = DRAWN.get();
        DRAWN.remove();
        if (seed != null && context.getExecutionException().isPresent()) {
            Class<?> failed = context.getRequiredTestClass();
            String type = failed.getNestHost().getSimpleName();
            String nested = failed.isMemberClass() ? "\\$" + failed.getSimpleName() : "";
            String test = type + nested + "#" + context.getRequiredTestMethod().getName();
            // Maven runs the tests of a module in its folder.
            Path module = Path.of("").toAbsolutePath().getFileName();
            String goal = type.endsWith("IT") ? "verify -Dit.test=" : "test -Dtest=";
            String profile = Sample.isSoak() ? " -Psoak" : Sample.isFull() ? " -Pfull" : "";
            Throwable hint = new Throwable("reproduce with: mvn -am -pl " + module + " " + goal + test + profile + " -D"
                    + PROPERTY + "=" + seed);
            hint.setStackTrace(new StackTraceElement[0]);
            // The console shows the failure, but not the log. Some exceptions take no suppressed ones.
            context.getExecutionException().get().addSuppressed(hint);
            System.err.println(hint.getMessage());
        }
    }
}
