package io.blockdb.bench.engine;

import io.blockdb.bench.run.Directories;
import io.blockdb.bench.run.Results;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The process of one engine. It reads a {@link Turn} from each line of its input, and answers with a line: the figures
 * as JSON, or what has failed.
 */
@Command(name = "worker", hidden = true, description = "Runs the workloads that its input names.")
public final class Worker implements Callable<Integer> {
    /** Begins an answer. The JVM and libraries may print other lines. */
    static final String ANSWER = "answer: ";

    @Option(names = "--dir", required = true)
    private Path directory = Path.of("");

    private @Nullable Session session;

    @Override
    public Integer call() throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = in.readLine()) != null; ) {
            Turn turn = Results.JSON.readValue(line, Turn.class);
            String answer;
            try {
                answer = Results.JSON.writeValueAsString(session(turn.options()).run(turn.workload(), turn.seconds()));
            } catch (Exception e) {
                answer = e.toString();
            }
            System.out.println(ANSWER + answer);
        }
        if (session != null) {
            session.close();
        }
        Directories.delete(directory);
        return 0;
    }

    private Session session(SessionOptions options) throws IOException {
        Session current = session;
        if (current != null && current.options().equals(options)) {
            return current;
        }
        Session next = new Session(options, directory);
        session = next;
        if (current != null) {
            current.close();
        }
        return next;
    }
}
