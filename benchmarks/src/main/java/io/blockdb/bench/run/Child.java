package io.blockdb.bench.run;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Starts this program, or another one, in a process of its own. */
public final class Child {
    /** Flags that Chronicle Bytes and LMDB's binding need. The jar's manifest has the same for {@code java -jar}. */
    private static final List<String> OPENS = List.of(
            "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED");

    /** Flags that prevent warnings of JDK 24 and later. */
    private static final List<String> NEWER =
            List.of("--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED");

    private static final int FIRST_NEWER = 24;
    /** Libraries that only LMDB's binding needs. They are left out for BlockDB, so that they cannot affect it. */
    private static final Pattern LMDB_ONLY = Pattern.compile("(jnr-|jffi-|asm-).*\\.jar");

    private static final Pattern VERSIONED_JAR = Pattern.compile("(.+?)-(\\d[\\w.-]*)\\.jar");

    private Child() {}

    /** The command line that runs this program, with or without the libraries of LMDB. */
    public static List<String> command(boolean lmdb, List<String> jvmFlags, List<String> arguments) throws IOException {
        return command(List.of(), lmdb, jvmFlags, arguments);
    }

    /** The same, with jars whose classes replace those of this build. */
    public static List<String> command(List<Path> first, boolean lmdb, List<String> jvmFlags, List<String> arguments)
            throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(jvmFlags);
        command.addAll(OPENS);
        if (Runtime.version().feature() >= FIRST_NEWER) {
            command.addAll(NEWER);
        }
        String classPath = String.join(
                java.io.File.pathSeparator,
                Stream.concat(first.stream(), jars().stream())
                        .filter(jar -> lmdb
                                || !LMDB_ONLY
                                        .matcher(String.valueOf(jar.getFileName()))
                                        .matches())
                        .map(Path::toString)
                        .toList());
        command.addAll(List.of("-cp", classPath, "io.blockdb.bench.Main"));
        command.addAll(arguments);
        return command;
    }

    /** The arguments for JMH: all except the first, and the flags for the processes that it starts. */
    public static String[] jmhArguments(String[] arguments) {
        List<String> all = new ArrayList<>(Arrays.asList(arguments).subList(1, arguments.length));
        List<String> flags = new ArrayList<>(OPENS);
        if (Runtime.version().feature() >= FIRST_NEWER) {
            flags.addAll(NEWER);
        }
        all.addAll(List.of("-jvmArgsPrepend", String.join(" ", flags)));
        return all.toArray(String[]::new);
    }

    /** Runs a command and returns its output. Throws if it fails. */
    public static String output(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException(String.join(" ", command) + " failed: " + output);
        }
        return output;
    }

    /** Waits until the disk has all pending writes, so that those of one system do not slow down the next. */
    public static void sync() throws IOException {
        output("sync");
    }

    /** The class path. For {@code java -jar} it includes the libraries next to the jar. */
    private static List<Path> jars() throws IOException {
        List<Path> jars = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(java.io.File.pathSeparator)) {
            Path path = Path.of(entry).toAbsolutePath();
            jars.add(path);
            Path libraries = path.resolveSibling("lib");
            if (path.toString().endsWith("benchmarks.jar") && Files.isDirectory(libraries)) {
                try (Stream<Path> files = Files.list(libraries)) {
                    jars.addAll(files.sorted().toList());
                }
            }
        }
        return jars;
    }

    /** The versions of all libraries by name. */
    public static Map<String, String> versions() throws IOException {
        Map<String, String> versions = new TreeMap<>();
        for (Path jar : jars()) {
            Matcher matcher = VERSIONED_JAR.matcher(String.valueOf(jar.getFileName()));
            if (matcher.matches()) {
                versions.put(matcher.group(1), matcher.group(2));
            }
        }
        return versions;
    }
}
