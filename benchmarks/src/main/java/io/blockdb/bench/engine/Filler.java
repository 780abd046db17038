package io.blockdb.bench.engine;

import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Directories;
import io.blockdb.bench.run.Results;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A process that puts entries, reports that, and waits to be killed. */
@Command(name = "fill-and-wait", hidden = true, description = "Puts entries, says \"filled\" and waits to be killed.")
public final class Filler implements Callable<Integer> {
    private static final String SAID = "filled";

    @Option(names = "--options", required = true)
    private String json = "";

    @Option(names = "--dir", required = true)
    private Path directory = Path.of("");

    @Option(names = "--puts", required = true)
    private long puts;

    /** Starts such a process to fill a database, and kills it. */
    static void fillAndKill(SessionOptions options, Path directory, long puts) throws IOException {
        // A killed process leaves the native libraries that it has unpacked.
        Path temporary = Directories.fresh(directory.resolveSibling("crashed-tmp"));
        List<String> command = Child.command(
                options.engine() == EngineKind.LMDB,
                List.of("-Xmx1g", "-Djava.io.tmpdir=" + temporary.toAbsolutePath()),
                List.of(
                        "fill-and-wait",
                        "--options=" + Results.JSON.writeValueAsString(options),
                        "--dir=" + directory,
                        "--puts=" + puts));
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader said = process.inputReader()) {
            String line = said.readLine();
            if (!SAID.equals(line)) {
                throw new IOException("the process that was to fill " + directory + " said " + line);
            }
        } finally {
            process.destroyForcibly().onExit().join();
            Directories.delete(temporary);
        }
    }

    @Override
    public Integer call() throws Exception {
        SessionOptions options = Results.JSON.readValue(json, SessionOptions.class);
        Dataset data = new Dataset(options.entries(), options.settings().valueSize(), Dataset.SEED);
        Engine engine = options.engine().open(directory, options.settings());
        for (long place = 0; place < puts; place++) {
            long number = data.shuffled(place);
            engine.put(Dataset.keyOf(number), data.value(number, 0));
        }
        System.out.println(SAID);
        return System.in.read() < 0 ? 1 : 0;
    }
}
