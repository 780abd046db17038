package io.blockdb.system.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the packaged distribution as a new user would, on the JDK that runs the test. */
@Tag("full")
final class LauncherIT {
    private static final Path DISTRIBUTION = Path.of(System.getProperty("blockdb.distribution", "../target/blockdb"))
            .toAbsolutePath();
    private static final Path JDK = Path.of(System.getProperty("java.home"));
    private static final String TOOLS = "/usr/bin:/bin";

    @TempDir
    private Path temp;

    private record Outcome(int exit, String out, String err) {}

    @Test
    void printsTheVersionAndNothingElse() throws Exception {
        Outcome outcome = run(environment(), launcher(DISTRIBUTION).toString(), "--version");

        assertEquals(0, outcome.exit, outcome.err);
        assertEquals("", outcome.err);
        assertTrue(outcome.out.startsWith("blockdb-cli 0."), outcome.out);
    }

    @Test
    void runsThroughSymbolicLinksAndInAPathWithSpaces() throws Exception {
        Path installed = copy(temp.resolve("with two  spaces"));
        Path first = Files.createSymbolicLink(temp.resolve("first link"), installed.resolve("bin/blockdb-cli"));
        Path second = Files.createSymbolicLink(temp.resolve("second"), temp.relativize(first));

        Outcome outcome = run(environment(), second.toString(), "--version");

        assertEquals(0, outcome.exit, outcome.err);
        assertEquals("", outcome.err);
    }

    @Test
    void bothProgramsWarnIfTwoReleasesShareADirectory() throws Exception {
        Path installed = copy(temp.resolve("installed"));
        for (String program : List.of("blockdb-cli", "blockdb-server")) {
            Files.createFile(installed.resolve("lib/" + program + "-0.0.1.jar"));
            String launcher = installed.resolve("bin/" + program).toString();
            Outcome outcome = run(environment(), launcher, "--version");
            assertEquals(0, outcome.exit, outcome.err);
            assertTrue(outcome.err.contains("lib has 2 releases"), outcome.err);
        }
    }

    @Test
    void aProgramWithAllJarsLogsOnlyIfItConfiguresLogback() throws Exception {
        Path program = Files.writeString(temp.resolve("Logs.java"), """
                class Logs {
                    public static void main(String[] words) throws Exception {
                        var directory = java.nio.file.Path.of(words[0]);
                        try (var db = io.blockdb.db.BlockDb.open(directory, io.blockdb.db.Options.defaults())) {
                            db.put(new byte[] {1}, new byte[] {2});
                        }
                        org.slf4j.LoggerFactory.getLogger("shop").warn("logged");
                        System.out.print(" debug=" + org.slf4j.LoggerFactory.getLogger("shop").isDebugEnabled());
                    }
                }""");
        String[] command = {
            JDK.resolve("bin/java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            DISTRIBUTION + "/lib/*:" + temp,
            program.toString(),
            temp.resolve("data").toString()
        };
        Outcome silent = run(Map.of(), command);
        assertEquals(0, silent.exit, silent.err);
        assertEquals(" debug=false", silent.out);
        // Newer JDKs warn about libraries that use Unsafe.
        assertEquals("", silent.err.replaceAll("(?m)^WARNING: .*$", "").strip());

        Files.writeString(temp.resolve("logback.xml"), """
                <configuration>
                  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
                    <encoder><pattern>%msg</pattern></encoder>
                  </appender>
                  <logger name="shop"><appender-ref ref="out"/></logger>
                </configuration>""");
        assertEquals("logged debug=true", run(Map.of(), command).out);
    }

    @Test
    void aCommandThatOpensADatabaseLogsNothing() throws Exception {
        assertEquals(
                new Outcome(0, "Successfully stored key-value pair\n", ""),
                run(
                        environment(),
                        launcher(DISTRIBUTION).toString(),
                        "-d",
                        temp.resolve("data").toString(),
                        "put",
                        "k",
                        "v"));
    }

    @Test
    void findsTheJdkOnThePath() throws Exception {
        Map<String, String> environment =
                Map.of("PATH", JDK.resolve("bin") + ":" + TOOLS, "BLOCKDB_CDS", "off", "LANG", "C");

        assertEquals(0, run(environment, launcher(DISTRIBUTION).toString(), "--version").exit);
    }

    @Test
    void skipsAJavaHomeThatIsTooOld() throws Exception {
        Map<String, String> environment = Map.of(
                "JAVA_HOME", oldJdk().toString(), "PATH", JDK.resolve("bin") + ":" + TOOLS, "BLOCKDB_CDS", "off");

        assertEquals(0, run(environment, launcher(DISTRIBUTION).toString(), "--version").exit);
    }

    @Test
    void reportsWhereItLookedForAJdk() throws Exception {
        Path old = oldJdk();
        Map<String, String> environment = Map.of(
                "JAVA_HOME", old.toString(),
                "PATH", Files.createDirectory(temp.resolve("empty")).toString());

        Outcome outcome = run(environment, launcher(DISTRIBUTION).toString(), "--version");

        assertEquals(3, outcome.exit);
        assertEquals("", outcome.out);
        assertTrue(outcome.err.contains("no Java 17 or newer found"), outcome.err);
        assertTrue(outcome.err.contains("JAVA_HOME=" + old + ": Java 1.8.0_292"), outcome.err);
        assertTrue(outcome.err.contains("no java on the PATH"), outcome.err);
    }

    @Test
    void keepsTheCharactersOfArgumentsUnderLangC() throws Exception {
        Map<String, String> environment =
                Map.of("LANG", "C", "JAVA_HOME", JDK.toString(), "PATH", TOOLS, "BLOCKDB_CDS", "off");
        // The shell creates the bytes, so that the locale of this JVM does not change them.
        String script = "exec \"$1\" \"$(printf 'gr\\303\\266\\303\\237e')\"";

        Outcome outcome = run(
                environment,
                "/bin/sh",
                "-c",
                script,
                "sh",
                launcher(DISTRIBUTION).toString());

        assertEquals(2, outcome.exit, "an unknown command is wrong usage");
        assertTrue(outcome.err.contains("größe"), outcome.err);
    }

    @Test
    void passesOnUserOptionsWithoutExpandingThem() throws Exception {
        Map<String, String> environment = Map.of(
                "JAVA_HOME",
                JDK.toString(),
                "PATH",
                TOOLS,
                "BLOCKDB_CDS",
                "off",
                "BLOCKDB_JAVA_OPTS",
                "-Dstar=* -XX:+PrintCommandLineFlags");

        Outcome outcome = run(environment, launcher(DISTRIBUTION).toString(), "--version");

        assertEquals(0, outcome.exit, outcome.err);
        assertTrue(outcome.out.contains("TieredStopAtLevel=1"), outcome.out);
    }

    @Test
    void bothProgramsStartWithTheCollectorThatTheUserChose() throws Exception {
        Map<String, String> environment = new HashMap<>(environment());
        environment.put("BLOCKDB_CDS", "use");
        environment.put("BLOCKDB_JAVA_OPTS", "-XX:+UseParallelGC -XX:TieredStopAtLevel=1 -XX:+PrintCommandLineFlags");
        for (String program : List.of("bin/blockdb-cli", "bin/blockdb-server")) {
            Outcome outcome = run(environment, DISTRIBUTION.resolve(program).toString(), "--version");

            assertEquals(0, outcome.exit, outcome.out + outcome.err);
            assertTrue(outcome.out.contains("-XX:+UseParallelGC"), outcome.out);
        }
    }

    @Test
    void leavesOutItsOwnOptionsWhereTheUserHasDecided() throws Exception {
        String file = Files.writeString(temp.resolve("options"), "# -XX:MaxInlineLevel=1\n-XX:+UseZGC")
                .toString();
        for (String variable : List.of("BLOCKDB_JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")) {
            for (String choice : List.of("-XX:+UseZGC", "-XX:VMOptionsFile=" + file, "@" + file)) {
                String server = javaArguments(variable, choice + " -XX:MaxRAMPercentage=75", "blockdb-server");
                assertFalse(server.contains("UseG1GC") || server.contains("MaxRAMPercentage=50"), server);
                assertTrue(server.contains("-XX:MaxInlineLevel=9"), server);
                assertFalse(
                        javaArguments(variable, choice, "blockdb-cli", "get").contains("UseSerialGC"));
                assertFalse(
                        javaArguments(variable, choice, "blockdb-cli", "verify").contains("UseParallelGC"));
            }
        }
        String other = "-XX:+UseMaximumCompactionOnSystemGC";
        assertTrue(javaArguments("BLOCKDB_JAVA_OPTS", other, "blockdb-server").contains("-XX:+UseG1GC"));
    }

    @Test
    void findsTheCommandAfterOptionsWithAndWithoutValues() throws Exception {
        String slow = javaArguments("X", "", "blockdb-cli", "--debug", "--signer", "get", "--timeout=1", "verify");
        assertTrue(slow.contains("-XX:+UseParallelGC"), slow);
        String quick = javaArguments("X", "", "blockdb-cli", "-d", "verify", "get", "verify");
        assertTrue(quick.contains("-XX:+UseSerialGC"), quick);
        String hashing = javaArguments("X", "", "blockdb-cli", "get", "key", "--proved");
        assertFalse(hashing.contains("TieredStopAtLevel"), hashing);
    }

    @Test
    void commandsThatReadAWholeLedgerGetTheOptimizingCompiler() throws Exception {
        for (String command : List.of("pack", "audit", "verify")) {
            String arguments = javaArguments("X", "", "blockdb-cli", command);
            assertFalse(arguments.contains("TieredStopAtLevel"), arguments);
        }
    }

    @Test
    void shortCommandsKeepTheSafeguardsOfTheJvm() throws Exception {
        String arguments = javaArguments("X", "", "blockdb-cli", "check-receipt");
        assertTrue(arguments.contains("TieredStopAtLevel"), arguments);
        assertFalse(arguments.matches("(?s).*(BytecodeVerification|ArchiveRelocationMode).*"), arguments);
    }

    @Test
    void aServerAsksForHugePagesWhereLinuxOffersThemUnlessTheUserHasDecided() throws Exception {
        String flag = "-XX:+UseTransparentHugePages";
        Path modes = Path.of("/sys/kernel/mm/transparent_hugepage/enabled");
        boolean offered = Files.isReadable(modes) && !Files.readString(modes).contains("[never]");
        assertEquals(offered, javaArguments("X", "", "blockdb-server").contains(flag));
        for (String choice : List.of("-XX:-UseTransparentHugePages", "-XX:+UseLargePages", "-XX:+UseZGC")) {
            assertFalse(
                    javaArguments("JAVA_TOOL_OPTIONS", choice, "blockdb-server").contains(flag), choice);
        }
    }

    @Test
    void everyProgramWaitsForACollectionThatNativeCodeHoldsUp() throws Exception {
        for (String arguments : List.of(
                javaArguments("X", "", "blockdb-cli", "get"),
                javaArguments("X", "", "blockdb-cli", "import"),
                javaArguments("X", "", "blockdb-server"))) {
            assertTrue(arguments.contains("-XX:GCLockerRetryAllocationCount=100"), arguments);
        }
    }

    /** The arguments that a launcher gives to a JVM, which only prints them. */
    private String javaArguments(String variable, String value, String... command) throws Exception {
        Path jdk = temp.resolve("printing jdk");
        if (!Files.exists(jdk)) {
            Files.createSymbolicLink(Files.createDirectories(jdk.resolve("bin")).resolve("java"), Path.of("/bin/echo"));
            Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"17.0.1\"\n");
        }
        String[] words = command.clone();
        words[0] = DISTRIBUTION.resolve("bin").resolve(words[0]).toString();
        Outcome outcome =
                run(Map.of("JAVA_HOME", jdk.toString(), "PATH", TOOLS, "BLOCKDB_CDS", "off", variable, value), words);
        assertEquals(0, outcome.exit, outcome.err);
        return outcome.out;
    }

    @Test
    void leavesOutItsArchiveIfTheUserDecidesAboutArchives() throws Exception {
        Map<String, String> environment = new HashMap<>(environment());
        environment.put("BLOCKDB_CDS", "use");
        environment.put("JAVA_TOOL_OPTIONS", "-Xshare:off -XX:+PrintCommandLineFlags");

        Outcome outcome = run(environment, launcher(DISTRIBUTION).toString(), "--version");

        assertEquals(0, outcome.exit, outcome.out + outcome.err);
        assertFalse(outcome.out.contains("SharedArchiveFile") || outcome.out.contains("AOTCache"), outcome.out);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Xmx8m", "-Xmx8192K", "-Xmx8388608", "-Xmx1g -Xmx8M"})
    void startsInAHeapThatIsTooSmallForTheClassesOfItsArchive(String heap) throws Exception {
        Map<String, String> environment = new HashMap<>(environment());
        environment.put("BLOCKDB_CDS", "use");
        environment.put("BLOCKDB_JAVA_OPTS", heap);

        Outcome outcome = run(environment, launcher(DISTRIBUTION).toString(), "--version");

        assertEquals(0, outcome.exit, outcome.out + outcome.err);
    }

    @Test
    void startsFromTheClassDataArchiveThatTheBuildHasMade() throws Exception {
        assertTrue(loadedFrom(DISTRIBUTION).contains("shared objects file"));
        assertFalse(loadedFrom(copy(temp.resolve("moved"))).contains("shared objects file"), "it does not fit there");
    }

    @Test
    void aGetLeavesChronicleToScans() throws Exception {
        Path rows = Files.writeString(temp.resolve("rows.csv"), "key,value\n" + rows(200));
        classesOf("--memtable-size", "4KB", "import", rows.toString());

        String get = classesOf("get", "key-17");
        assertTrue(get.contains(" io.blockdb.sstable.SstableFrameReader "), "it reads a file of the index");
        assertFalse(get.contains(" net.openhft."), "Chronicle");
        assertTrue(classesOf("scan").contains(" net.openhft.chronicle.bytes.MappedBytesStore "));
    }

    private static String rows(int count) {
        return IntStream.range(0, count)
                .mapToObj(number -> "key-" + number + ",a value of some length\n")
                .collect(Collectors.joining());
    }

    /** Runs a command on one database, and returns the JVM's log of its classes. */
    private String classesOf(String... command) throws Exception {
        Path log = temp.resolve(command[0].replace("-", "") + ".log");
        Map<String, String> environment = new HashMap<>(environment());
        environment.put("BLOCKDB_JAVA_OPTS", "-Xlog:class+load=info:file=" + log);
        environment.put("BLOCKDB_DATA_DIR", temp.resolve("data").toString());
        Stream<String> words = Stream.concat(Stream.of(launcher(DISTRIBUTION).toString()), Stream.of(command));
        Outcome outcome = run(environment, words.toArray(String[]::new));
        assertEquals(0, outcome.exit, outcome.err);
        return Files.readString(log);
    }

    @ParameterizedTest
    @CsvSource({"blockdb-server,--version", "blockdb-cli,restore"})
    void longWorkLetsTheJvmCheckItsArchive(String program, String command) throws Exception {
        Map<String, String> environment = new HashMap<>(environment());
        environment.put("BLOCKDB_CDS", "use");
        environment.put("BLOCKDB_JAVA_OPTS", "-XX:+PrintCommandLineFlags");

        Outcome outcome =
                run(environment, DISTRIBUTION.resolve("bin/" + program).toString(), command);

        assertTrue(outcome.out.contains("-XX:+VerifySharedSpaces"), outcome.out);
    }

    @Test
    void theServerStartsFromAnArchiveOfItsOwn() throws Exception {
        assertTrue(loadedFrom(DISTRIBUTION, "server", "ServerCommand").contains("shared objects file"));
    }

    @Test
    @Tag("soak")
    void startsFromTheClassDataArchiveUntilTheInstallationMoves() throws Exception {
        Path installed = copy(temp.resolve("installed"));
        Map<String, String> configured = new HashMap<>(environment());
        configured.put("BLOCKDB_ANCHOR_PATH", temp.resolve("anchor").toString());
        Outcome made = run(configured, installed.resolve("bin/blockdb-cds").toString());
        assertEquals(0, made.exit, made.err);
        assertFalse(Files.exists(temp.resolve("anchor")), "the training ignores the user's settings");

        assertTrue(loadedFrom(installed).contains("shared objects file"), "used once it is made");
        Path moved = Files.move(installed, temp.resolve("moved"));
        assertFalse(loadedFrom(moved).contains("shared objects file"), "not used where it does not fit");
        Outcome again = run(environment(), moved.resolve("bin/blockdb-cds").toString());
        assertEquals(0, again.exit, again.err);
        assertTrue(loadedFrom(moved).contains("shared objects file"), "used once it is made again");
    }

    @Test
    @Tag("soak")
    void replacesADamagedClassDataArchive() throws Exception {
        Path installed = copy(temp.resolve("installed"));
        String script = installed.resolve("bin/blockdb-cds").toString();
        String made = run(environment(), script, "cli").err;
        assertTrue(run(environment(), script, "cli").err.contains("is up to date"));

        Path archive = Path.of(made.replace("blockdb-cds: made ", "").strip());
        byte[] damaged = Files.readAllBytes(archive);
        damaged[damaged.length / 2] ^= 1;
        Files.delete(archive); // it is read-only
        Files.write(archive, damaged);

        assertEquals(made, run(environment(), script, "cli").err);
        assertTrue(loadedFrom(installed).contains("shared objects file"));
    }

    @Test
    void trainsRequestsAtAPortOfItsOwn() throws Exception {
        assertFalse(Files.readString(DISTRIBUTION.resolve("bin/blockdb-cds")).contains("://"), "it names no server");

        Outcome outcome = run(
                environment(),
                JDK.resolve("bin/java").toString(),
                "-cp",
                DISTRIBUTION.resolve("lib") + "/*",
                "io.blockdb.cli.RequestTraining",
                "put",
                "key",
                "value");

        assertEquals("Successfully stored key-value pair\n", outcome.out, outcome.err);
    }

    @Test
    void trainsAClusterWithTlsAndGrpc() throws Exception {
        String folder = temp.resolve("cluster").toString();
        String peers = "node1:127.0.0.1:1,node2:127.0.0.1:2,node3:127.0.0.1:3";
        assertEquals(0, run(environment(), launcher(DISTRIBUTION).toString(), "init", folder, "--peers", peers).exit);

        Outcome outcome = train(folder);

        assertEquals(0, outcome.exit, outcome.err);
        assertFalse(outcome.err.contains("blockdb-cds: "), outcome.err);
        String classes = Files.readString(temp.resolve("classes"));
        for (String type : List.of("raft/group/LedgerStateMachine", "v1/PutResponse", "v1/GetResponse")) {
            assertTrue(classes.contains("io/blockdb/" + type), type);
        }
    }

    @Test
    void aTrainingWithoutItsClusterSaysSoAndKeepsTheOtherClasses() throws Exception {
        Outcome outcome = train("missing");

        assertEquals(0, outcome.exit, outcome.err);
        assertTrue(outcome.err.contains("blockdb-cds: the training of a cluster failed"), outcome.err);
        assertTrue(Files.readString(temp.resolve("classes")).contains("io/blockdb/server/http/HttpServer"));
    }

    /** Runs the server's training in the temporary directory, which gets the list of its classes. */
    private Outcome train(String cluster) throws Exception {
        String script =
                "cd \"$1\" && exec \"$JAVA_HOME/bin/java\" -XX:TieredStopAtLevel=1 -XX:DumpLoadedClassList=classes"
                        + " -cp \"$2\"/lib/blockdb-server-*.jar io.blockdb.server.StartTraining \"$3\" 12";
        return run(environment(), "/bin/sh", "-c", script, "sh", temp.toString(), DISTRIBUTION.toString(), cluster);
    }

    @Test
    void namesEveryLibraryInTheNotice() throws Exception {
        String notice = Files.readString(DISTRIBUTION.resolve("NOTICE"));
        try (Stream<Path> jars = Files.list(DISTRIBUTION.resolve("lib"))) {
            List<String> missing = jars.map(jar -> jar.getFileName().toString())
                    .filter(name -> name.endsWith(".jar") && !name.startsWith("blockdb-"))
                    .map(name -> name.replaceFirst("-[0-9].*", ""))
                    .filter(name -> !notice.contains(name + " "))
                    .toList();
            assertEquals(List.of(), missing, "NOTICE names what is in lib/, with its licence");
        }
    }

    /** Returns from where the JVM loaded the main class, according to its log. */
    private String loadedFrom(Path installed) throws Exception {
        return loadedFrom(installed, "cli", "Main");
    }

    private String loadedFrom(Path installed, String program, String type) throws Exception {
        Path log = Files.createTempFile(temp, "class-load", ".log");
        Map<String, String> environment = Map.of(
                "JAVA_HOME",
                JDK.toString(),
                "PATH",
                TOOLS,
                "BLOCKDB_CDS",
                "use",
                "BLOCKDB_JAVA_OPTS",
                "-Xlog:class+load=info:file=" + log);
        Outcome outcome =
                run(environment, installed.resolve("bin/blockdb-" + program).toString(), "--version");
        assertEquals(0, outcome.exit, outcome.err);
        assertEquals("", outcome.err);
        return Files.readAllLines(log).stream()
                .filter(line -> line.contains(" io.blockdb." + program + "." + type + " "))
                .findFirst()
                .orElseThrow();
    }

    private static Map<String, String> environment() {
        return Map.of("JAVA_HOME", JDK.toString(), "PATH", TOOLS, "BLOCKDB_CDS", "off");
    }

    private static Path launcher(Path installed) {
        return installed.resolve("bin/blockdb-cli");
    }

    private Path oldJdk() throws IOException {
        Path old = Files.createDirectories(temp.resolve("old jdk"));
        Files.writeString(old.resolve("release"), "JAVA_VERSION=\"1.8.0_292\"\n");
        Files.copy(Path.of("/bin/sh"), Files.createDirectory(old.resolve("bin")).resolve("java"));
        return old;
    }

    private static Path copy(Path to) throws Exception {
        Outcome outcome = run(Map.of("PATH", TOOLS), "cp", "-Rp", DISTRIBUTION.toString(), to.toString());
        assertEquals(0, outcome.exit, outcome.err);
        return to;
    }

    private static Outcome run(Map<String, String> environment, String... command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().clear();
        builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
        builder.environment().putAll(environment);
        Path out = Files.createTempFile("launcher", ".out");
        Path err = Files.createTempFile("launcher", ".err");
        try {
            Process process = builder.redirectInput(Path.of("/dev/null").toFile())
                    .redirectOutput(out.toFile())
                    .redirectError(err.toFile())
                    .start();
            if (!process.waitFor(10, TimeUnit.MINUTES)) {
                process.destroyForcibly();
                throw new AssertionError("still running: " + Arrays.toString(command));
            }
            return new Outcome(process.exitValue(), read(out), read(err));
        } finally {
            Files.delete(out);
            Files.delete(err);
        }
    }

    private static String read(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }
}
