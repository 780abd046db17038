package io.blockdb;

import static com.tngtech.archunit.core.domain.JavaModifier.PUBLIC;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.blockdb.testing.LibraryRules;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Says which package may import which. */
@Tag("gate")
class ArchitectureTest extends LibraryRules {
    /** For each package, the other packages of BlockDB that it may use. */
    private static final Map<String, List<String>> MAY_USE = Map.ofEntries(
            Map.entry("tls", List.of("proof")),
            Map.entry("signers", List.of("io", "proof", "tls")),
            Map.entry("locks", List.of("base")),
            Map.entry("io", List.of("base")),
            Map.entry("bucket", List.of("io", "tls")),
            Map.entry("memtable", List.of("base")),
            Map.entry("memory", List.of()),
            Map.entry("codec", List.of("base")),
            Map.entry("sstable", List.of("base", "io", "memory", "codec")),
            Map.entry("segments", List.of("base", "io", "memory", "proof")),
            Map.entry("hashing", List.of("base", "proof")),
            Map.entry("ledger", List.of("base", "io", "memory", "proof", "hashing", "segments")),
            Map.entry("manifest", List.of("base", "io")),
            Map.entry("compaction", List.of("base", "io", "sstable", "manifest")),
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
                            "memory",
                            "memtable",
                            "sstable",
                            "hashing",
                            "segments",
                            "ledger",
                            "manifest",
                            "compaction")));

    /** The packages in {@code db}: each may use those before it, and the value types of {@code db} itself. */
    private static final List<String> PARTS_OF_DB = List.of(
            "results",
            "duty",
            "format",
            "find",
            "erasure.overwrite",
            "index",
            "rules",
            "signing",
            "export",
            "copies",
            "verify",
            "backup",
            "repair",
            "restore",
            "state",
            "erasure",
            "packing",
            "stateproofs",
            "totals",
            "find.execution",
            "diff",
            "commit",
            "open");

    /** For each package, the third-party packages that it may use. */
    private static final Map<String, List<String>> THIRD_PARTIES = Map.ofEntries(
            Map.entry("io", List.of("net.openhft..", "com.sun.nio.file..", "com.sun.management..")),
            Map.entry("tls", List.of("javax.net.ssl..")),
            Map.entry("bucket", List.of("javax.net.ssl..", "javax.xml.stream..", "software.amazon.awssdk..")),
            Map.entry("signers", List.of("javax.net.ssl..", "com.fasterxml.jackson.core..")),
            Map.entry("sstable", List.of("net.jpountz..")),
            Map.entry("segments", List.of("net.jpountz..")),
            Map.entry("service", List.of("com.fasterxml.jackson.core..")),
            Map.entry("db", List.of("com.fasterxml.jackson.core..")));

    ArchitectureTest() {
        super(
                MAY_USE,
                THIRD_PARTIES,
                PARTS_OF_DB.stream().map(name -> "db." + name).toList());
    }

    /** Certificates and credentials are files of connections, not of a database. */
    @Override
    protected List<String> packagesThatTouchTheMachine() {
        return List.of("io", "tls", "signers", "bucket");
    }

    @Test
    void partsOfTheDatabaseUseOnlyThoseBeforeThem() {
        for (int i = 0; i < PARTS_OF_DB.size() - 1; i++) {
            noClasses()
                    .that()
                    .resideInAPackage("io.blockdb.db." + PARTS_OF_DB.get(i))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(PARTS_OF_DB.subList(i + 1, PARTS_OF_DB.size()).stream()
                            .map(name -> "io.blockdb.db." + name)
                            .toArray(String[]::new))
                    .check(classes);
        }
    }

    /**
     * {@code BlockDb} and its neighbours use all parts, and the parts use value types from the same package. No class may
     * belong to both groups.
     */
    @Test
    void classesThatNeedOneAnotherAreInOnePackage() {
        for (Set<JavaClass> circle : Circles.among(classes)) {
            Set<String> packages =
                    circle.stream().map(JavaClass::getPackageName).collect(Collectors.toSet());
            assertEquals(1, packages.size(), () -> "classes that depend on one another: " + circle);
        }
    }

    /** Only a class and its maker may need one another, and the system tables, whose rules ask about each other. */
    @Test
    void classesOfTheDatabaseFormNoCircles() {
        Set<Set<String>> circles = Circles.among(classes).stream()
                .filter(circle -> circle.iterator().next().getPackageName().matches("io.blockdb.db(?!.rules).*"))
                .map(circle -> circle.stream().map(ArchitectureTest::fileOf).collect(Collectors.toSet()))
                .filter(files -> files.size() > 1)
                .collect(Collectors.toSet());
        assertEquals(
                Set.of(Set.of("Transaction", "TransactionBody", "Transactions"), Set.of("ReadView", "KeyCursor")),
                circles);
    }

    private static String fileOf(JavaClass type) {
        return type.getName().substring(type.getPackageName().length() + 1).replaceFirst("\\$.*", "");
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

    /**
     * Elapsed time is measured only to report it to a user, for deadlines, and to choose the faster SHA-256. All other code that
     * depends on time uses the environment's clock.
     */
    @Test
    void elapsedTimeIsMeasuredInFewPlaces() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.blockdb.io..")
                .and()
                .doNotHaveFullyQualifiedName("io.blockdb.db.index.WriteStallController")
                .and()
                .doNotHaveFullyQualifiedName("io.blockdb.db.open.Components")
                .and()
                .doNotHaveFullyQualifiedName("io.blockdb.db.Timings")
                .and()
                .doNotHaveFullyQualifiedName("io.blockdb.service.Deadline")
                .and()
                .doNotHaveFullyQualifiedName("io.blockdb.hashing.VectorHashing")
                .should()
                .callMethod(System.class, "nanoTime")
                .check(classes);
    }

    /** A type that only one package uses must not be public. Tests count as users, and so do the users of a nested type. */
    @Test
    @Tag("full")
    void publicTypesInPartsOfTheDatabaseAreUsedFromElsewhere() {
        JavaClasses all = new ClassFileImporter().importPaths("target/classes", "target/test-classes");
        Set<String> unused = new TreeSet<>();
        for (JavaClass type : all) {
            boolean isPart =
                    PARTS_OF_DB.stream().anyMatch(name -> type.getPackageName().equals("io.blockdb.db." + name));
            if (isPart && type.isTopLevelClass() && type.getModifiers().contains(PUBLIC)) {
                boolean used = all.stream()
                        .filter(JavaClass.Predicates.belongTo(DescribedPredicate.equalTo(type)))
                        .flatMap(part -> part.getDirectDependenciesToSelf().stream())
                        .anyMatch(use -> !use.getOriginClass().getPackageName().equals(type.getPackageName()));
                if (!used) {
                    unused.add(type.getName());
                }
            }
        }
        assertEquals(Set.of(), unused);
    }
}
