package io.blockdb.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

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
import org.junit.jupiter.api.Test;

/** Checks who may use whom, and the sizes of packages and files. */
class ArchitectureTest {
    private static final Path ROOT = Path.of("src/main/java/io/blockdb");

    /** What each package may use of this module and of Ratis. */
    private static final Map<String, Set<String>> MAY_USE = Map.of(
            "raft.calls",
            Set.of("ratis"),
            "raft.log",
            Set.of("ratis"),
            "raft.health",
            Set.of(),
            "raft.placement",
            Set.of("ratis", "raft.calls"),
            "raft.ratis",
            Set.of("ratis", "raft.calls", "raft.log"),
            "raft.generations",
            Set.of("ratis", "raft.calls", "raft.log", "raft.ratis"),
            "raft",
            Set.of(
                    "ratis",
                    "raft.calls",
                    "raft.generations",
                    "raft.health",
                    "raft.log",
                    "raft.placement",
                    "raft.ratis"),
            "shards",
            Set.of("raft", "raft.calls", "raft.placement"));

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

    private static List<Path> classes() throws IOException {
        try (Stream<Path> files = Files.walk(ROOT)) {
            return files.filter(file -> file.toString().endsWith(".java") && !file.endsWith("package-info.java"))
                    .toList();
        }
    }

    private static String packageOf(Path file) {
        return ROOT.relativize(file.getParent()).toString().replaceAll("[/\\\\]", ".");
    }

    @Test
    void everyPackageHasAPlaceAndAtMost55Classes() throws IOException {
        Map<String, Long> sizes =
                classes().stream().collect(Collectors.groupingBy(ArchitectureTest::packageOf, Collectors.counting()));
        assertEquals(MAY_USE.keySet(), sizes.keySet());
        sizes.values().removeIf(size -> size <= 55);
        assertEquals(Map.of(), sizes, "packages of more than 55 classes");
    }

    @Test
    void packagesUseOnlyWhatStandsBelowThem() throws IOException {
        List<String> forbidden = new ArrayList<>();
        for (Path file : classes()) {
            String own = packageOf(file);
            for (Matcher use = USE.matcher(Files.readString(file)); use.find(); ) {
                String used = use.group(1) == null ? "ratis" : use.group(1);
                if (!used.equals(own) && !MAY_USE.getOrDefault(own, Set.of()).contains(used)) {
                    forbidden.add(file + " uses " + used);
                }
            }
        }
        assertEquals(List.of(), forbidden);
    }

    @Test
    void onlyOnePackageUsesTheInternalsOfRatis() throws IOException {
        List<String> forbidden = new ArrayList<>();
        for (Path file : classes()) {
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
    void filesAreShort() throws IOException {
        List<String> tooLong = new ArrayList<>();
        for (Path file : classes()) {
            int lines = Files.readAllLines(file).size();
            if (lines > 600) {
                tooLong.add(file + ": " + lines);
            }
        }
        assertEquals(List.of(), tooLong, "files of more than 600 lines");
    }
}
