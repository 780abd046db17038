package io.blockdb.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.blockdb.server.backup.BackupInvariants.Rule;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/**
 * A deterministic simulation of the continuous backup. The product's lease, uploader, startup decision and shutdown run
 * against a simulated clock and bucket, on one server or three. {@link BackupHistory} has the events, and {@link
 * BackupInvariants} the rules.
 */
@Tag("gate")
final class BackupSimulationTest {
    private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.blockdb");

    /** A build fails only because of its own change, so it begins with the same history unless a seed is given. */
    private static final long FIRST_SEED = Long.getLong("blockdb.seed", 0);

    private static final int SOAK_HISTORIES = 3_000;

    private volatile BackupHistory running;

    /** Moves the product's log into the story of the history. */
    private final AppenderBase<ILoggingEvent> log = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            SimulatedServer server = running == null ? null : running.scheduler.currentProcess();
            boolean ofBackup = event.getLoggerName().contains("ackup")
                    || event.getMessage().contains("will be retried");
            if (server != null
                    && server.isAlive()
                    && ofBackup
                    && event.getLevel().isGreaterOrEqual(Level.WARN)) {
                running.trace(server, "logs", event.getLevel(), event.getFormattedMessage());
                if (event.getLevel().equals(Level.ERROR) && server.loggedError == null) {
                    server.loggedError = event.getFormattedMessage();
                }
            }
        }
    };

    @BeforeEach
    void captureLog() {
        log.start();
        LOG.addAppender(log);
        LOG.setAdditive(false);
    }

    @AfterEach
    void restoreLog() {
        LOG.setAdditive(true);
        LOG.detachAppender(log);
    }

    private BackupHistory run(long seed, BackupRegression regression, Set<Rule> checked) throws IOException {
        BackupHistory history = new BackupHistory(seed, regression, checked);
        running = history;
        try {
            history.run();
        } catch (BackupHistory.Violation | CompletionException e) {
            throw new AssertionError(
                    e.getMessage() + " in the history of -Dblockdb.histories=1 -Dblockdb.seed=" + seed + ":\n"
                            + history.story(),
                    e);
        }
        return history;
    }

    private BackupHistory run(long seed) throws IOException {
        return run(seed, BackupRegression.NONE, EnumSet.allOf(Rule.class));
    }

    @Test
    void randomHistories() throws IOException {
        for (int i = 0; i < Sample.size("blockdb.histories", 60, 300); i++) {
            run(FIRST_SEED + i);
        }
    }

    /** Each run tries other histories. */
    @Test
    @Tag("soak")
    void manyRandomHistories() throws IOException {
        long first = Seed.random().nextLong(Long.MAX_VALUE / 2);
        for (int i = 0; i < SOAK_HISTORIES; i++) {
            run(first + i);
        }
    }

    @Test
    void aSeedRepeatsItsHistory() throws IOException {
        String previous = "";
        for (long seed = 0; seed < 5; seed++) {
            String story = run(seed).story();
            assertEquals(story, run(seed).story());
            assertNotEquals(previous, story);
            previous = story;
        }
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    @Tag("full")
    void theSimulationDetectsEachReintroducedBug(BackupRegression regression) {
        AssertionError found = assertThrows(AssertionError.class, () -> {
            for (long seed = 0; seed < 500; seed++) {
                run(seed, regression, EnumSet.of(regression.violation));
            }
        });
        assertEquals(BackupHistory.Violation.class, found.getCause().getClass(), found::getMessage);
    }
}
