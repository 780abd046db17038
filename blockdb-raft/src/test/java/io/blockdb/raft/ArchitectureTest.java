package io.blockdb.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.testing.ModuleRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks who may use whom, and the sizes of packages and files. */
@Tag("gate")
class ArchitectureTest extends ModuleRules {
    private static final Path ROOT = Path.of("src/main/java/io/blockdb");

    /** For each part of a replica, the other parts that it may use. Package {@code raft} joins them. */
    private static final Map<String, List<String>> MAY_USE = Map.ofEntries(
            Map.entry("clock", List.of()),
            Map.entry("tls", List.of()),
            Map.entry("calls", List.of()),
            Map.entry("log", List.of()),
            Map.entry("locks", List.of("calls")),
            Map.entry("placement", List.of("calls", "log")),
            Map.entry("ratis", List.of("calls", "log")),
            Map.entry("recovery", List.of("calls", "log", "ratis")),
            Map.entry("group", List.of("calls", "clock", "log", "ratis", "recovery", "tls")),
            Map.entry("upgrade", List.of("calls", "group", "log", "ratis")),
            Map.entry("catchup", List.of("calls", "group", "log", "recovery")),
            Map.entry("signing", List.of("calls", "catchup", "group", "log", "recovery")),
            Map.entry("writes", List.of("calls", "group", "log", "signing", "upgrade")),
            Map.entry("reads", List.of("calls", "group", "writes")),
            Map.entry("erasure", List.of("calls", "group", "log", "ratis", "writes")),
            Map.entry("membership", List.of("calls", "group", "log", "recovery", "tls")),
            Map.entry("health", List.of("calls", "catchup", "clock", "group", "log", "ratis", "writes")));

    /** Shards know nothing of Ratis. */
    private static final Set<String> FOR_SHARDS = Set.of("raft", "raft.calls", "raft.group", "raft.placement");

    private static final Pattern USE =
            Pattern.compile("io\\.blockdb\\.((?:raft|shards)(?:\\.[a-z]+)*)\\.[A-Z*]|org\\.apache\\.ratis\\.");

    /** What Ratis offers to applications, and the libraries that it contains. Everything else in it is internal. */
    private static final Pattern PUBLIC_IN_RATIS = Pattern.compile(String.join(
            "|",
            "(conf|protocol|statemachine|thirdparty)\\..*",
            "RaftConfigKeys|grpc\\.(GrpcConfigKeys|GrpcTlsConfig|GrpcUtil)",
            "server\\.(RaftConfiguration|RaftServer|RaftServerConfigKeys|protocol\\.TermIndex|raftlog\\.RaftLog|storage\\..*)",
            "proto\\.RaftProtos\\.(LogEntryProto|RaftConfigurationProto|RaftPeerRole|RoleInfoProto|ServerRpcProto)",
            "util\\.(ExitUtils|FileUtils|LifeCycle|NettyUtils|SizeInBytes)"));

    /** Ways to the internals of Ratis that need no import. */
    private static final Pattern REACHES_INSIDE = Pattern.compile(
            "getDeclared(Field|Method)\\(|getServerRpc\\(|startLeaderElection\\(|synchronized \\(division");

    /** The real files, clocks, random numbers and threads, and all ways to sleep. */
    private static final Pattern OUTSIDE_ENVIRONMENT = Pattern.compile(String.join(
            "|",
            "\\b(Files|FileUtils|FileChannel|DiskFileSystem|LockSupport|Executor\\w*|\\w*Random|randomUUID)\\b",
            "java\\.io\\.\\w*File|toFile\\(|DurableFile\\.replace\\((?!\\s*disk)|Environment\\.system",
            "\\b(nanoTime|currentTimeMillis|now|sleep|wait|timedWait|new Thread)\\("));

    private static List<Path> sourceFiles() throws IOException {
        try (Stream<Path> files = Files.walk(ROOT)) {
            return files.filter(file -> file.toString().endsWith(".java") && !file.endsWith("package-info.java"))
                    .toList();
        }
    }

    private static String packageOf(Path file) {
        return ROOT.relativize(file.getParent()).toString().replaceAll("[/\\\\]", ".");
    }

    @Test
    void everyPackageHasAPlace() {
        Stream<String> parts = MAY_USE.keySet().stream().map(part -> "raft." + part);
        assertEquals(
                Stream.concat(parts, Stream.of("raft", "shards")).collect(Collectors.toSet()),
                classes.stream()
                        .map(type -> type.getPackageName().replace("io.blockdb.", ""))
                        .collect(Collectors.toSet()));
    }

    @Test
    void packagesUseOnlyWhatStandsBelowThem() throws IOException {
        List<String> forbidden = new ArrayList<>();
        for (Path file : sourceFiles()) {
            String own = packageOf(file);
            for (Matcher use = USE.matcher(Files.readString(file)); use.find(); ) {
                String used = use.group(1) == null ? "ratis" : use.group(1);
                if (!used.equals(own) && !mayUse(own, used)) {
                    forbidden.add(file + " uses " + used);
                }
            }
        }
        assertEquals(List.of(), forbidden);
    }

    private static boolean mayUse(String own, String used) {
        return switch (own) {
            case "shards" -> FOR_SHARDS.contains(used);
            case "raft" -> !used.equals("shards");
            default ->
                used.equals("ratis") || MAY_USE.get(own.replace("raft.", "")).contains(used.replace("raft.", ""));
        };
    }

    @Test
    void onlyOnePackageUsesTheInternalsOfRatis() throws IOException {
        List<String> forbidden = new ArrayList<>();
        for (Path file : sourceFiles()) {
            String source = packageOf(file).equals("raft.ratis") ? "" : Files.readString(file);
            Pattern.compile("org\\.apache\\.ratis\\.([\\w.]+)")
                    .matcher(source)
                    .results()
                    .filter(use -> !PUBLIC_IN_RATIS.matcher(use.group(1)).matches())
                    .forEach(use -> forbidden.add(file + " uses " + use.group()));
            REACHES_INSIDE.matcher(source).results().forEach(use -> forbidden.add(file + " has " + use.group()));
        }
        assertEquals(List.of(), forbidden);
    }

    @Test
    void aMembersLifeDependsOnlyOnWhatTheSimulationReplaces() throws IOException {
        List<String> forbidden = new ArrayList<>();
        for (Path file : sourceFiles()) {
            String source = packageOf(file).equals("raft.membership") ? Files.readString(file) : "";
            OUTSIDE_ENVIRONMENT.matcher(source).results().forEach(use -> forbidden.add(file + " has " + use.group()));
        }
        assertEquals(List.of(), forbidden);
    }

    @Test
    void filesAreShort() throws IOException {
        assertFilesAreShort("src/main", 500, ModuleRules::isCode);
    }
}
