package io.blockdb.system.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.system.conformance.Driver.CallOutcome;
import io.blockdb.system.conformance.Scenario.Asker;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The verifiers and a member of a cluster with shards. */
@Tag("full")
final class ShardConformanceTest extends ConformanceContract {
    private static final int ACCOUNTS = 6;

    @Override
    void start(World fresh) throws Exception {
        fresh.startWithShards();
    }

    /** It verifies with the Java client, which faces these lies in a full run. */
    @Override
    @Test
    @Tag("soak")
    @SuppressWarnings("JUnitMethodInvoked") // Repeats inherited tests.
    void commandLine() throws Exception {
        super.commandLine();
    }

    /** It verifies with the JavaScript client, which faces these lies in a full run. */
    @Override
    @Test
    @Tag("soak")
    @SuppressWarnings("JUnitMethodInvoked") // Repeats inherited tests.
    void console() throws Exception {
        super.console();
    }

    /** Transactions over both shards give all accounts one amount. A proved list must never have two. */
    @Override
    void disturb(Driver driver) throws Exception {
        giveAll(0);
        AtomicBoolean done = new AtomicBoolean();
        FutureTask<Boolean> load = new FutureTask<>(() -> {
            for (int amount = 1; !done.get(); amount++) {
                giveAll(amount % 1000);
            }
            return true;
        });
        new Thread(load, "load").start();
        try {
            for (int i = 0; i < 5; i++) {
                CallOutcome outcome = ask(driver, world.serverOf(Asker.READER), "scan", true, "load/");
                assertEquals(Driver.End.ANSWER, outcome.end(), outcome::message);
                assertEquals(ACCOUNTS, outcome.rows().size(), outcome::brief);
                assertEquals(
                        1,
                        outcome.rows().stream()
                                .map(Driver.Row::value)
                                .distinct()
                                .count(),
                        outcome::brief);
            }
        } finally {
            done.set(true);
            load.get();
        }
    }

    private void giveAll(int amount) throws IOException {
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i < ACCOUNTS; i++) {
            values.put("load/" + i, "{\"amount\":" + amount + "}");
        }
        world.truth().put(World.OTHER, values);
    }
}
