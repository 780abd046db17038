package io.blockdb.system.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.testing.Await;
import java.io.ByteArrayOutputStream;
import java.util.concurrent.Callable;

/** A command that runs in a thread of this process until it ends or is closed. */
final class RunningCommand implements AutoCloseable {

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final Thread thread;
    private volatile int exit = -1;

    /** @param line the arguments, with blanks between them */
    RunningCommand(CliHarness cli, String line) {
        thread = new Thread(() -> exit = cli.run(output, output, line.split(" ")), line);
        thread.start();
    }

    /** Its results and messages so far. */
    String said() {
        return output.toString(UTF_8);
    }

    /** Waits for a condition, and fails if the command ends first. */
    void await(String what, Callable<Boolean> condition) {
        Await.await(what, () -> {
            boolean alive = thread.isAlive();
            boolean met = condition.call();
            assertTrue(met || alive, this::said);
            return met;
        });
    }

    void awaitMessage(String part) {
        await(part, () -> said().contains(part));
    }

    /** Waits for the end, and returns the exit code. */
    int exit() {
        Await.await("the end of the command", () -> !thread.isAlive());
        return exit;
    }

    @Override
    public void close() {
        Await.await("the end of the command", () -> {
            thread.interrupt();
            return !thread.isAlive();
        });
    }
}
