package io.blockdb.testing;

import static org.junit.jupiter.api.Assertions.fail;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Holds the public types of a module against two files in its folder {@code api}. {@code released.txt} has what
 * releases have offered, and no line of it may be lost. {@code added.txt} has the rest, so that each addition shows in a
 * commit. {@code -Dblockdb.rewrite=true} writes the second file, and never the first. A new type must not be
 * {@code @Internal} or nested in such a type, because a release would freeze it.
 */
public final class ApiCheck {
    private static final Path CLASSES = Path.of("target/classes");

    private ApiCheck() {}

    /**
     * Checks the module whose tests are running.
     *
     * @param packages the packages that are API, without their subpackages
     * @param others types of other packages that are API too
     */
    public static void check(List<String> packages, Class<?>... others) throws IOException, ClassNotFoundException {
        List<Class<?>> types = new ArrayList<>(List.of(others));
        for (String name : packages) {
            try (Stream<Path> files = Files.list(CLASSES.resolve(name.replace('.', '/')))) {
                for (Path file : files.toList()) {
                    String fileName = file.getFileName().toString();
                    if (fileName.endsWith(".class")) {
                        String type = name + "." + fileName.substring(0, fileName.lastIndexOf('.'));
                        types.add(Class.forName(type, false, ApiCheck.class.getClassLoader()));
                    }
                }
            }
        }
        compare(types, Path.of("api"), Boolean.getBoolean("blockdb.rewrite"));
    }

    static void compare(Collection<Class<?>> types, Path folder, boolean rewrite) throws IOException {
        SortedSet<String> offered = new TreeSet<>();
        types.forEach(type -> offered.addAll(ApiListing.of(type)));
        SortedSet<String> released = new TreeSet<>(Files.readAllLines(folder.resolve("released.txt")));
        SortedSet<String> added = without(offered, released);

        SortedSet<String> lost = without(released, offered);
        // A method that gets a default body is still there.
        lost.removeIf(line -> line.contains(ApiListing.DUTY));
        requireNone(lost, "Programs rely on this released API, which is gone. Bring it back; you may deprecate it");

        SortedSet<String> duties = new TreeSet<>(added);
        duties.removeIf(line -> !line.contains(ApiListing.DUTY)
                || !released.contains(line.substring(0, line.indexOf(' ')) + ApiListing.EXTENSIBLE));
        requireNone(duties, "Programs that extend a released type lack these methods. Give each a default body");

        SortedSet<String> internal = new TreeSet<>();
        for (Class<?> type : types) {
            Set<String> lines = ApiListing.of(type);
            if (!lines.isEmpty() && added.containsAll(lines) && isInternal(type) && !isCaseOfSealedType(type)) {
                internal.add(type.getName());
            }
        }
        requireNone(
                internal, "A release would freeze these new @Internal types. Move them to a package that is not API");

        Path addedFile = folder.resolve("added.txt");
        if (rewrite) {
            Files.write(addedFile, added);
        }
        SortedSet<String> listed = new TreeSet<>(Files.readAllLines(addedFile));
        String advice = addedFile.toAbsolutePath() + ". If you mean it, run this test with -Dblockdb.rewrite=true";
        requireNone(without(added, listed), "This new API is not listed in " + advice);
        requireNone(without(listed, added), "This API is gone, but still listed in " + advice);
    }

    /** Java allows such a class in no other package. If the sealed type is new too, that one is reported. */
    private static boolean isCaseOfSealedType(Class<?> type) {
        Class<?> outer = type.getEnclosingClass();
        return outer != null && outer.isSealed() && outer.isAssignableFrom(type);
    }

    private static boolean isInternal(Class<?> type) {
        Class<?> outer = type.getEnclosingClass();
        return hasInternalAnnotation(type) || (outer != null && isInternal(outer));
    }

    /** Reads the class file, because reflection does not see the annotation. */
    private static boolean hasInternalAnnotation(Class<?> type) {
        return new ClassFileImporter()
                .importClass(type).getAnnotations().stream()
                        .anyMatch(annotation ->
                                annotation.getRawType().getSimpleName().equals("Internal"));
    }

    private static SortedSet<String> without(Set<String> all, Set<String> some) {
        SortedSet<String> rest = new TreeSet<>(all);
        rest.removeAll(some);
        return rest;
    }

    private static void requireNone(Set<String> lines, String message) {
        if (!lines.isEmpty()) {
            fail(message + ":\n  " + String.join("\n  ", lines));
        }
    }
}
