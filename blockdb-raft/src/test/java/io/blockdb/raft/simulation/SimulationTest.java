package io.blockdb.raft.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.blockdb.raft.simulation.Operator.Task;
import io.blockdb.testing.Sample;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Runs histories of members against the {@link Invariants}. */
final class SimulationTest {
    private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.blockdb.raft.membership");

    /** A build fails only because of its own change, so it always begins with the same history. */
    private static final long FIRST_SEED = Long.getLong("blockdb.seed", 0);

    @BeforeAll
    static void silence() {
        LOG.setLevel(Level.OFF);
    }

    @AfterAll
    static void restore() {
        LOG.setLevel(null);
    }

    /** Many failures are made, and each would copy the deep stack of JUnit. So a history has a thread of its own. */
    private static void run(World world, String name, World.Work history) {
        CompletableFuture<Void> end = new CompletableFuture<>();
        new Thread(() -> {
                    try {
                        history.run();
                        end.complete(null);
                    } catch (IOException | RuntimeException | Error e) {
                        end.completeExceptionally(e);
                    }
                })
                .start();
        try {
            end.join();
        } catch (CompletionException e) {
            throw new AssertionError(e.getCause().getMessage() + " in " + name + ":\n" + world.story(), e.getCause());
        }
    }

    private static World history(long seed, Regression regression) {
        World world = new World(seed, regression);
        run(world, "the history of -Dblockdb.histories=1 -Dblockdb.seed=" + seed, world::run);
        return world;
    }

    @Test
    @Tag("gate")
    void randomHistories() {
        for (int i = 0; i < Sample.size("blockdb.histories", 1_000, 10_000); i++) {
            history(FIRST_SEED + i, Regression.NONE);
        }
    }

    @Test
    void aSeedRepeatsItsHistory() {
        for (long seed = 0; seed < 10; seed++) {
            String story = history(seed, Regression.NONE).story();
            assertEquals(story, history(seed, Regression.NONE).story());
            assertNotEquals(story, history(seed + 1, Regression.NONE).story());
        }
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    @Tag("full")
    void theSimulationDetectsEachReintroducedBug(Regression regression) {
        AssertionError found = assertThrows(AssertionError.class, () -> {
            for (long seed = 0; seed < 5_000; seed++) {
                history(seed, regression);
            }
        });
        assertEquals(regression.violation, found.getCause().getMessage(), found::getMessage);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aCrashAtEachPlaceOfForming(int founders) {
        for (long place = 1, left = 0; left <= 0; place++) {
            World world = new World(FIRST_SEED + place, Regression.NONE);
            world.operator.form(founders);
            world.placesUntilCrash = place;
            run(world, "a crash at place " + place, world.operator::settle);
            left = world.placesUntilCrash;
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"JOIN", "REMOVE", "WIPE", "MOVE", "REJOIN", "RECOVER", "CHOOSE"})
    @Tag("gate")
    void aCrashAtEachPlaceOf(Task task) {
        for (long place = 1, left = 0; left <= 0; place++) {
            World world = formed();
            world.placesUntilCrash = place;
            run(world, "a crash at place " + place, () -> {
                world.operator.perform(task, world.any(world.machines));
                world.operator.settle();
            });
            left = world.placesUntilCrash;
        }
    }

    @Test
    void aRestoredServerWithoutPeersLeavesItsClusterAlone() throws IOException {
        World world = formed();
        world.letAllAct();
        world.operator.perform(Task.RESTORE_BACKUP, world.machines.get(0));
        run(world, "a restore", world.operator::settle);
        assertTrue(world.story().contains("Stopped[waitingFor=the cluster of this ledger still works"), world::story);
    }

    private static World formed() {
        World world = new World(FIRST_SEED, Regression.NONE);
        world.operator.form(3);
        run(world, "forming", world.operator::settle);
        return world;
    }
}
