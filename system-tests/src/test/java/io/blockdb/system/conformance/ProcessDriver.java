package io.blockdb.system.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.blockdb.system.conformance.Scenario.Asker;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** A driver in another language. It reads a line of JSON for each task, writes one for the outcome, and ends with its input. */
final class ProcessDriver implements Driver {
    private final Predicate<Scenario> offered;
    private final Path errors = Files.createTempFile("driver", ".log");
    private final Process process;
    private final BufferedWriter tasks;
    private final BufferedReader outcomes;

    private ProcessDriver(Predicate<Scenario> offered, String... command) throws IOException {
        this.offered = offered;
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(errors.toFile());
        builder.environment().put("PYTHONPATH", "../clients/python/src");
        builder.environment().put("PYTHONDONTWRITEBYTECODE", "1");
        process = builder.start();
        tasks = process.outputWriter(UTF_8);
        outcomes = process.inputReader(UTF_8);
    }

    static Driver ofAClient(String... command) throws IOException {
        return new ProcessDriver(scenario -> scenario.isForALibraryWith("find", "transaction"), command);
    }

    /**
     * The console only reads, and proves all that a proved table can. Its page of a record shows the present. An
     * auditor's list says nothing about values.
     */
    static Driver ofTheConsole(String... command) throws IOException {
        return new ProcessDriver(
                scenario -> scenario.question().proved()
                        && !scenario.question().isADiff()
                        && scenario.question().writes().isEmpty()
                        && scenario.question().via() == null
                        && scenario.asker() != Asker.WITHOUT_KEYS
                        && (scenario.asker() != Asker.AUDITOR
                                || !scenario.truth().contains("erased"))
                        && (scenario.question().at() == null
                                || scenario.question().key().endsWith("/")),
                command);
    }

    @Override
    public boolean offers(Scenario scenario) {
        return offered.test(scenario);
    }

    @Override
    public CallOutcome run(Task task) throws IOException {
        tasks.write(Site.JSON.writeValueAsString(task) + "\n");
        tasks.flush();
        String line = assertTimeoutPreemptively(Duration.ofMinutes(5), outcomes::readLine, task::toString);
        assertNotNull(line, line == null ? Files.readString(errors) : "");
        return Site.JSON.readValue(line, CallOutcome.class);
    }

    @Override
    public void close() throws IOException {
        try {
            tasks.close();
            process.onExit().completeOnTimeout(process, 1, TimeUnit.MINUTES).join();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
            Files.delete(errors);
        }
    }
}
