package io.blockdb.bench.engine;

import com.fasterxml.jackson.core.type.TypeReference;
import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Directories;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Results;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Gives turns to a {@link Worker}. One that dies or hangs is replaced at the next turn. */
final class WorkerProcess implements AutoCloseable {
    /** How much longer than its limit a turn may take, for the background work after it. */
    private static final double GRACE_SECONDS = 45;

    private static final long STOP_SECONDS = 10;

    private final EngineKind engine;
    private final Path directory;
    private final List<String> command;
    private @Nullable Process process;

    /** @param launcher a command that runs the rest of its arguments, or nothing */
    WorkerProcess(EngineKind engine, Path directory, List<String> launcher, List<String> jvmFlags) throws IOException {
        this.engine = engine;
        this.directory = directory;
        List<String> flags = new ArrayList<>(jvmFlags);
        flags.add("-Djava.io.tmpdir="
                + Directories.fresh(directory.resolve("tmp")).toAbsolutePath());
        // LMDB's binding otherwise checks the arguments of each call.
        flags.add("-Dlmdbjava.disable.checks=true");
        this.command = new ArrayList<>(launcher);
        command.addAll(Child.command(
                engine == EngineKind.LMDB, flags, List.of("worker", "--dir=" + directory.resolve("data"))));
    }

    EngineKind engine() {
        return engine;
    }

    /** The process, which is started if there is none. */
    Process process() throws IOException {
        Process current = process;
        if (current == null || !current.isAlive()) {
            current = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            process = current;
        }
        return current;
    }

    Map<Figure, Double> run(EngineSettings settings, long entries, Workload workload, double seconds)
            throws IOException {
        Process current = process();
        BufferedWriter out = current.outputWriter();
        out.write(Results.JSON.writeValueAsString(
                        new Turn(new SessionOptions(engine, settings, entries), workload, seconds))
                + "\n");
        out.flush();
        CompletableFuture<Void> deadline = CompletableFuture.runAsync(
                current::destroyForcibly,
                CompletableFuture.delayedExecutor((long) (seconds + GRACE_SECONDS), TimeUnit.SECONDS));
        try {
            for (String line; (line = current.inputReader().readLine()) != null; ) {
                if (line.startsWith(Worker.ANSWER + "{")) {
                    return Results.JSON.readValue(line.substring(Worker.ANSWER.length()), new TypeReference<>() {});
                } else if (line.startsWith(Worker.ANSWER)) {
                    throw new IOException(line.substring(Worker.ANSWER.length()));
                }
                System.out.println(line);
            }
            throw new IOException("its process died or took too long: exit code "
                    + current.onExit().join().exitValue());
        } finally {
            deadline.cancel(false);
        }
    }

    /** Lets the worker end by itself, so that a profiler can write its file. */
    @Override
    public void close() throws IOException {
        Process current = process;
        if (current != null && current.isAlive()) {
            current.outputWriter().close();
            current.onExit()
                    .completeOnTimeout(current, STOP_SECONDS, TimeUnit.SECONDS)
                    .join();
            current.destroyForcibly().onExit().join();
        }
        Directories.delete(directory);
    }
}
