package io.blockdb.system.years;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.system.fixtures.MovableClock;
import io.blockdb.testing.Program;
import io.blockdb.testing.Seed;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@link Story} in a JVM of its own, because its commands and clients need the {@link MovableClock} too. */
@Tag("previous-release")
@EnabledOnOs(OS.LINUX)
final class TenYearsIT {
    @Test
    @Timeout(value = 38, unit = TimeUnit.MINUTES)
    void oneDatabaseLivesForTenYears(@TempDir Path clock, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder)
            throws Exception {
        assertTrue(
                Release.PREVIOUS.isInstalled(),
                "Give the absolute path of the previous release as -Dblockdb.previous=DISTRIBUTION");
        Program.POSTGRESQL.require();
        ProcessBuilder builder = new ProcessBuilder(System.getProperty("java.home") + "/bin/java");
        List<String> command = builder.command();
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("blockdb."))
                .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
        command.addAll(List.of(
                "-cp", System.getProperty("java.class.path"), Story.class.getName(), Long.toString(Seed.value())));
        builder.environment().putAll(MovableClock.build(clock));
        Path log = folder.resolve("story.log");
        System.out.println("The logs and the data are in " + folder + ", and stay there after a failure");

        Process story = builder.directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertEquals(0, story.waitFor(), "the story has failed, see " + log);
        } finally {
            story.descendants().forEach(ProcessHandle::destroyForcibly);
            story.destroyForcibly().onExit().join();
            System.out.println(Files.readString(log));
        }
    }
}
