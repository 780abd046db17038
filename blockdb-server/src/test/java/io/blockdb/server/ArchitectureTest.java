package io.blockdb.server;

import static com.tngtech.archunit.core.domain.JavaModifier.PUBLIC;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import io.blockdb.service.Replica;
import io.blockdb.testing.ModuleRules;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the server's allowed imports, file sizes and visibility. */
@Tag("gate")
class ArchitectureTest extends ModuleRules {
    private static final String ROOT = "io.blockdb.server";

    /** The packages in order. Each may use those after it. The first is the root package. */
    private static final List<String> FROM_THE_TOP = List.of(
            "",
            ".redis",
            ".grpc",
            ".http.routes",
            ".http",
            ".http.json",
            ".transactions",
            ".admin",
            ".proofs",
            ".backup",
            ".anchors",
            ".feed",
            ".net",
            ".metrics",
            ".security",
            ".node",
            ".security.tls",
            ".config");

    private static final String JSON = "com.fasterxml.jackson.core..";
    private static final String JSON_NAMES = "com.fasterxml.jackson.annotation..";
    private static final String[] FACES = {ROOT + ".http..", ROOT + ".redis..", ROOT + ".grpc.."};

    /** What a face may ask of a node: how it is, and the way to other members. */
    private static final Set<String> OF_NODE_FOR_FACES = Set.of(
            "status",
            "unready",
            "unreadable",
            "stats",
            "cluster",
            "clock",
            "nodeId",
            "leaderId",
            "otherLeader",
            "isUpgraded",
            "ledgerId",
            "openings",
            "ask",
            "answerWith");

    /** The third-party packages that a package may use in addition to {@link #ANYWHERE}. */
    private static final Map<String, List<String>> THIRD_PARTIES = Map.ofEntries(
            Map.entry(
                    "",
                    List.of(
                            "picocli..",
                            "ch.qos.logback..",
                            "com.google.protobuf",
                            "io.blockdb.v1",
                            "io.blockdb.io",
                            "io.blockdb.raft..")),
            Map.entry(".redis", List.of("org.eclipse.jetty..")),
            Map.entry(".grpc", List.of("org.eclipse.jetty..", "com.google.protobuf..", "io.blockdb.v1..", JSON)),
            Map.entry(".net", List.of("org.eclipse.jetty..")),
            Map.entry(
                    ".http.routes",
                    List.of(
                            "io.javalin..",
                            "jakarta.servlet..",
                            JSON,
                            "io.blockdb.locks",
                            "io.blockdb.imports.rows",
                            "io.blockdb.imports")),
            Map.entry(".http", List.of("io.javalin..", "org.eclipse.jetty..", "jakarta.servlet..", "kotlin..", JSON)),
            Map.entry(".http.json", List.of("com.fasterxml.jackson..")),
            Map.entry(".transactions", List.of("io.blockdb.locks")),
            Map.entry(
                    ".admin",
                    List.of(
                            JSON_NAMES,
                            "io.blockdb.db.copies",
                            "io.blockdb.ledger",
                            "io.blockdb.raft..",
                            "io.blockdb.shards")),
            Map.entry(
                    ".proofs",
                    List.of(
                            JSON_NAMES,
                            "org.bouncycastle.math.ec.rfc8032",
                            "io.blockdb.ledger",
                            "io.blockdb.raft..",
                            "io.blockdb.shards")),
            Map.entry(
                    ".backup",
                    List.of(
                            JSON_NAMES,
                            "io.blockdb.db.copies",
                            "io.blockdb.db.format",
                            "io.blockdb.io",
                            "io.blockdb.ledger",
                            "io.blockdb.raft..",
                            "io.blockdb.shards")),
            Map.entry(".anchors", List.of("io.blockdb.io")),
            Map.entry(".feed", List.of(JSON, "io.blockdb.ledger", "io.blockdb.raft..", "io.blockdb.shards")),
            Map.entry(".metrics", List.of("com.sun.management..", "io.micrometer..", "io.prometheus.metrics..", JSON)),
            Map.entry(".security", List.of(JSON, "com.nimbusds..")),
            Map.entry(".node", List.of(JSON_NAMES, "io.blockdb.io", "io.blockdb.raft..", "io.blockdb.shards")),
            Map.entry(".config", List.of("org.tomlj..", "io.blockdb.io", "com.sun.management..")));

    /** The JDK, annotations, logging, and the public packages of the engine. */
    private static final List<String> ANYWHERE = List.of(
            "java..",
            "javax.crypto..",
            "javax.net.ssl..",
            "javax.security.auth..",
            "org.jspecify.annotations..",
            "com.google.errorprone.annotations..",
            "org.slf4j..",
            "io.blockdb.access",
            "io.blockdb.anchors",
            "io.blockdb.base",
            "io.blockdb.bucket",
            "io.blockdb.evidence",
            "io.blockdb.proof..",
            "io.blockdb.service",
            "io.blockdb.settings",
            "io.blockdb.text",
            "io.blockdb.imports.json",
            "io.blockdb.tls",
            "io.blockdb.witness",
            "io.blockdb.signers",
            "io.blockdb.db.duty",
            "io.blockdb.db.results",
            "io.blockdb.db",
            "io.blockdb.db.format.DataDirectory",
            "io.blockdb.ledger.DiskFullException");

    @Test
    void everyPackageHasAPlace() {
        Set<String> known = FROM_THE_TOP.stream().map(name -> ROOT + name).collect(Collectors.toSet());
        Set<String> found =
                classes.stream().map(JavaClass::getPackageName).collect(Collectors.toCollection(TreeSet::new));
        found.removeAll(known);
        assertEquals(Set.of("io.blockdb.witness"), found, "packages outside the layers");
    }

    @Test
    void packagesUseOnlyWhatStandsBelowThem() {
        for (int i = 0; i < FROM_THE_TOP.size(); i++) {
            List<String> allowed = new ArrayList<>(ANYWHERE);
            FROM_THE_TOP.subList(i, FROM_THE_TOP.size()).forEach(name -> allowed.add(ROOT + name));
            allowed.addAll(THIRD_PARTIES.getOrDefault(FROM_THE_TOP.get(i), List.of()));
            assertUsesOnly(ROOT + FROM_THE_TOP.get(i), allowed);
        }
    }

    /** The witness knows nothing of a database or of the server that offers it. */
    @Test
    void theWitnessUsesOnlyProofsAndFiles() {
        List<String> allowed = List.of(
                "java..",
                "org.jspecify..",
                "org.slf4j..",
                "com.google.errorprone..",
                "io.blockdb.base",
                "io.blockdb.io",
                "io.blockdb.proof",
                "io.blockdb.witness");
        assertUsesOnly("io.blockdb.witness", allowed);
    }

    @Test
    void facesReachDataOnlyThroughAGuard() {
        noClasses()
                .that()
                .resideInAnyPackage(FACES)
                .should()
                .dependOnClassesThat()
                .haveNameMatching(".*\\.(BlockDb|Principals|NodeShards|LocalStore)")
                .orShould()
                .accessTargetWhere(DescribedPredicate.describe(
                        "is data of a node",
                        access -> access.getTargetOwner().isAssignableTo(Replica.class)
                                && !OF_NODE_FOR_FACES.contains(access.getName())))
                .check(classes);
    }

    @Test
    void facesCheckNoRightToATable() {
        noClasses()
                .that()
                .resideInAnyPackage(FACES)
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "is a right to a table", access -> access.getName().matches("(may|require)(Read|Write)")))
                .check(classes);
    }

    @Test
    void noFaceUsesAnother() {
        for (String face : FACES) {
            String[] others =
                    Stream.of(FACES).filter(other -> !other.equals(face)).toArray(String[]::new);
            noClasses()
                    .that()
                    .resideInAPackage(face)
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(others)
                    .check(classes);
        }
    }

    @Test
    void fewerThanHalfOfTheTypesArePublic() {
        List<JavaClass> named = classes.stream()
                .filter(type -> type.getPackageName().startsWith(ROOT))
                .filter(type ->
                        !type.isAnonymousClass() && !type.getSimpleName().equals("package-info"))
                .toList();
        Map<String, Long> shown = named.stream()
                .filter(ArchitectureTest::isPublic)
                .collect(Collectors.groupingBy(JavaClass::getPackageName, TreeMap::new, Collectors.counting()));
        long count = shown.values().stream().mapToLong(Long::longValue).sum();
        assertTrue(2 * count < named.size(), count + " of " + named.size() + " types are public: " + shown);
    }

    private static boolean isPublic(JavaClass type) {
        return type.getModifiers().contains(PUBLIC)
                && type.getEnclosingClass().map(ArchitectureTest::isPublic).orElse(true);
    }

    @Test
    void filesAreShort() throws IOException {
        assertFilesAreShort("src/main", 500, ModuleRules::isCode);
        assertFilesAreShort("src/test", 600, line -> true);
    }
}
