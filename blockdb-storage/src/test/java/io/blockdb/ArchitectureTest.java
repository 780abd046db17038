package io.blockdb;

import static com.tngtech.archunit.core.domain.JavaModifier.PUBLIC;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import io.blockdb.base.Internal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Enforces the table of ARCHITECTURE.md: which package may import which, and the size and visibility of classes. */
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter().importPath("target/classes");

    /** For each package, the other packages of BlockDB that it may use. */
    private static final Map<String, List<String>> MAY_USE = Map.ofEntries(
            Map.entry("base", List.of()),
            Map.entry("proof", List.of("base")),
            Map.entry("access", List.of("base")),
            Map.entry("tls", List.of("proof")),
            Map.entry("signers", List.of("io", "proof", "tls")),
            Map.entry("input", List.of()),
            Map.entry("text", List.of("base", "input", "service")),
            Map.entry("rows", List.of("base", "input", "text", "db")),
            Map.entry("imports", List.of("base", "text", "rows", "db", "service")),
            Map.entry("locks", List.of("base")),
            Map.entry("io", List.of("base")),
            Map.entry("anchors", List.of("base", "io", "proof", "bucket")),
            Map.entry("bucket", List.of("io")),
            Map.entry("memtable", List.of("base")),
            Map.entry("sstable", List.of("base", "io")),
            Map.entry("ledger", List.of("base", "io", "proof")),
            Map.entry("witness", List.of("base", "io", "proof")),
            Map.entry("manifest", List.of("base", "io")),
            Map.entry("compaction", List.of("base", "io", "sstable", "manifest")),
            Map.entry("evidence", List.of("base", "proof", "anchors", "db", "service")),
            Map.entry("service", List.of("base", "proof", "access", "locks", "ledger", "db")),
            Map.entry(
                    "db",
                    List.of(
                            "base",
                            "proof",
                            "access",
                            "locks",
                            "io",
                            "bucket",
                            "memtable",
                            "sstable",
                            "ledger",
                            "manifest",
                            "compaction")));

    /** The packages in {@code db}: each may use those before it, and the value types of {@code db} itself. */
    private static final List<String> PARTS_OF_DB = List.of(
            "format", "find", "index", "rules", "signing", "audit", "copies", "state", "open", "proved", "search",
            "commit");

    private static final int CLASSES_OF_PACKAGE_MAX = 55;

    /** For each package, the third-party packages that it may use in addition to {@link #ANYWHERE}. */
    private static final Map<String, List<String>> THIRD_PARTIES = Map.ofEntries(
            Map.entry("io", List.of("net.openhft..", "com.sun.nio.file..", "com.sun.management..")),
            Map.entry("evidence", List.of("com.fasterxml.jackson.core..")),
            Map.entry("input", List.of("com.fasterxml.jackson.core..")),
            Map.entry("rows", List.of("com.fasterxml.jackson.core..")),
            Map.entry("imports", List.of("com.fasterxml.jackson.core..")),
            Map.entry("tls", List.of("javax.net.ssl..")),
            Map.entry("proof", List.of("javax.security.auth.x500..")),
            Map.entry("bucket", List.of("javax.xml.stream..")),
            Map.entry("signers", List.of("javax.net.ssl..", "com.fasterxml.jackson.core..")),
            Map.entry("sstable", List.of("net.jpountz..")),
            Map.entry("ledger", List.of("net.jpountz..")),
            Map.entry("db", List.of("com.fasterxml.jackson.core..")));

    /** The JDK and annotations, which every package may use. */
    private static final List<String> ANYWHERE =
            List.of("java..", "javax.crypto..", "org.jspecify.annotations..", "com.google.errorprone.annotations..");

    private static final String LOGGING = "org.slf4j..";

    private static String ours(String name) {
        return "io.blockdb." + name + "..";
    }

    @Test
    void everyPackageIsInTheTable() {
        Set<String> known = new TreeSet<>();
        MAY_USE.keySet().forEach(name -> known.add("io.blockdb." + name));
        PARTS_OF_DB.forEach(name -> known.add("io.blockdb.db." + name));
        Set<String> found =
                CLASSES.stream().map(JavaClass::getPackageName).collect(Collectors.toCollection(TreeSet::new));
        assertEquals(known, found);
    }

    @Test
    void partsOfTheDatabaseUseOnlyThoseBeforeThem() {
        for (int i = 0; i < PARTS_OF_DB.size() - 1; i++) {
            noClasses()
                    .that()
                    .resideInAPackage(ours("db." + PARTS_OF_DB.get(i)))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(PARTS_OF_DB.subList(i + 1, PARTS_OF_DB.size()).stream()
                            .map(name -> ours("db." + name))
                            .toArray(String[]::new))
                    .check(CLASSES);
        }
    }

    /**
     * {@code BlockDb} and its neighbours use all parts, and the parts use value types from the same package. No class may
     * belong to both groups.
     */
    @Test
    void classesThatNeedOneAnotherAreInOnePackage() {
        for (Set<JavaClass> circle : Circles.among(CLASSES)) {
            Set<String> packages =
                    circle.stream().map(JavaClass::getPackageName).collect(Collectors.toSet());
            assertEquals(1, packages.size(), () -> "classes that depend on one another: " + circle);
        }
    }

    /** Only a class and its maker may need one another, and the system tables, whose rules ask about each other. */
    @Test
    void classesOfTheDatabaseFormNoCircles() {
        Set<Set<String>> circles = Circles.among(CLASSES).stream()
                .filter(circle -> circle.iterator().next().getPackageName().matches("io.blockdb.db(?!.rules).*"))
                .map(circle -> circle.stream().map(ArchitectureTest::fileOf).collect(Collectors.toSet()))
                .filter(files -> files.size() > 1)
                .collect(Collectors.toSet());
        assertEquals(
                Set.of(Set.of("Transaction", "TransactionBody", "Transactions"), Set.of("View", "KeyCursor")), circles);
    }

    private static String fileOf(JavaClass type) {
        return type.getName().substring(type.getPackageName().length() + 1).replaceFirst("\\$.*", "");
    }

    private static Stream<JavaClass> topLevelClasses() {
        return CLASSES.stream()
                .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"));
    }

    @Test
    void theDatabaseKeepsItsPrivateClassesInItsParts() {
        assertEquals(
                List.of(),
                topLevelClasses()
                        .filter(type -> type.getPackageName().equals("io.blockdb.db"))
                        .filter(type -> !type.getModifiers().contains(PUBLIC))
                        .map(JavaClass::getSimpleName)
                        .toList());
    }

    /** Package {@code db} has more, because its released types cannot move. */
    @Test
    void packagesAreSmall() {
        Map<String, Long> sizes = topLevelClasses()
                .collect(Collectors.groupingBy(JavaClass::getPackageName, TreeMap::new, Collectors.counting()));
        sizes.remove("io.blockdb.db");
        sizes.values().removeIf(size -> size <= CLASSES_OF_PACKAGE_MAX);
        assertEquals(Map.of(), sizes, "packages of more than " + CLASSES_OF_PACKAGE_MAX + " classes");
    }

    @Test
    void internalTypesAreHiddenFromTheJavadoc() throws IOException {
        for (JavaClass type : topLevelClasses().toList()) {
            String source =
                    Files.readString(Path.of("src/main/java", type.getName().replace('.', '/') + ".java"));
            assertEquals(type.isAnnotatedWith(Internal.class), source.contains("\n * @hidden\n"), type.getName());
        }
    }

    @Test
    void packagesUseOnlyWhatTheTableSays() {
        for (Map.Entry<String, List<String>> row : MAY_USE.entrySet()) {
            List<String> allowed = new ArrayList<>(ANYWHERE);
            allowed.add(ours(row.getKey()));
            row.getValue().forEach(name -> allowed.add(ours(name)));
            allowed.addAll(THIRD_PARTIES.getOrDefault(row.getKey(), List.of()));
            if (!row.getKey().equals("base")) {
                allowed.add(LOGGING);
            }
            ArchRule rule = ArchRuleDefinition.classes()
                    .that()
                    .resideInAPackage(ours(row.getKey()))
                    .should()
                    .onlyDependOnClassesThat(isPrimitiveOrIn(allowed));
            rule.check(CLASSES);
        }
    }

    private static DescribedPredicate<JavaClass> isPrimitiveOrIn(List<String> packages) {
        DescribedPredicate<JavaClass> in = JavaClass.Predicates.resideInAnyPackage(packages.toArray(String[]::new));
        return DescribedPredicate.describe(
                "are primitive or in " + packages,
                type -> type.getBaseComponentType().isPrimitive() || in.test(type.getBaseComponentType()));
    }

    /** Together with {@link #packagesUseOnlyWhatTheTableSays}, this means that the packages have no cycles either. */
    @Test
    void theTableHasNoCycles() {
        Set<String> left = new TreeSet<>(MAY_USE.keySet());
        for (int i = 0; i < MAY_USE.size(); i++) {
            left.removeIf(name -> Collections.disjoint(MAY_USE.getOrDefault(name, List.of()), left));
        }
        assertEquals(Set.of(), left, "these use one another in a circle");
    }

    @Test
    void typesHaveNoVagueNames() {
        noClasses()
                .should()
                .haveNameMatching(".*(Util|Utils|Helper|Helpers|Manager|Impl|Common|Misc)(\\$.*)?")
                .check(CLASSES);
    }

    @Test
    void timeAndRandomnessComeOnlyFromTheEnvironment() {
        // Certificates and credentials are files of connections, not of a database.
        noClasses()
                .that()
                .resideOutsideOfPackages("io.blockdb.io..", "io.blockdb.tls", "io.blockdb.signers", "io.blockdb.bucket")
                .should()
                .dependOnClassesThat(DescribedPredicate.describe(
                        "are clocks or randomness",
                        type -> type.isAssignableTo(java.time.Clock.class)
                                || type.isEquivalentTo(java.util.Random.class)
                                || type.isEquivalentTo(java.util.concurrent.ThreadLocalRandom.class)
                                || type.isEquivalentTo(java.util.UUID.class)))
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(java.time.Instant.class, "now")
                .orShould()
                .callMethod(Math.class, "random")
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.nio.file.Files")
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.io.File")
                .orShould()
                .dependOnClassesThat()
                .resideInAPackage("java.nio.channels")
                .check(CLASSES);
    }

    /**
     * Elapsed time is measured only to report it to a user, and for the pause before a retry. All other code that
     * depends on time uses the environment's clock.
     */
    @Test
    void elapsedTimeIsMeasuredInFewPlaces() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.blockdb.io..")
                .and()
                .doNotHaveFullyQualifiedName("io.blockdb.db.index.WriteRoom")
                .and()
                .doNotHaveFullyQualifiedName("io.blockdb.db.BlockDb")
                .and()
                .doNotHaveFullyQualifiedName("io.blockdb.db.index.Chore")
                .and()
                .doNotHaveFullyQualifiedName("io.blockdb.db.Timings")
                .and()
                .doNotHaveFullyQualifiedName("io.blockdb.service.Deadline")
                .should()
                .callMethod(System.class, "nanoTime")
                .check(CLASSES);
    }

    /** A type that only one package uses must not be public. Tests count as users. */
    @Test
    @Tag("full")
    void publicTypesInPartsOfTheDatabaseAreUsedFromElsewhere() {
        JavaClasses all = new ClassFileImporter().importPaths("target/classes", "target/test-classes");
        Set<String> unused = new TreeSet<>();
        for (JavaClass type : all) {
            boolean isPart =
                    PARTS_OF_DB.stream().anyMatch(name -> type.getPackageName().equals("io.blockdb.db." + name));
            if (isPart && type.isTopLevelClass() && type.getModifiers().contains(PUBLIC)) {
                boolean used = type.getDirectDependenciesToSelf().stream()
                        .anyMatch(use -> !use.getOriginClass().getPackageName().equals(type.getPackageName()));
                if (!used) {
                    unused.add(type.getName());
                }
            }
        }
        assertEquals(Set.of(), unused);
    }

    @Test
    void filesAreShort() throws IOException {
        List<String> tooLong = new ArrayList<>();
        for (String tree : List.of("src/main/java", "src/test/java")) {
            try (Stream<Path> files = Files.walk(Path.of(tree))) {
                for (Path file :
                        files.filter(path -> path.toString().endsWith(".java")).toList()) {
                    long lines = Files.readAllLines(file).stream()
                            .filter(ArchitectureTest::isCode)
                            .count();
                    if (lines > 550) {
                        tooLong.add(file + ": " + lines);
                    }
                }
            }
        }
        assertEquals(List.of(), tooLong, "files of more than 550 lines of code");
    }

    private static boolean isCode(String line) {
        String text = line.strip();
        return !text.isEmpty() && !text.startsWith("/*") && !text.startsWith("*") && !text.startsWith("//");
    }
}
