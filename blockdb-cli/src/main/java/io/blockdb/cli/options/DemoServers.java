package io.blockdb.cli.options;

import io.blockdb.cli.output.Cancellation;
import io.blockdb.io.Windows;
import io.blockdb.text.Version;
import io.blockdb.text.WindowsArguments;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Starts and stops the local server processes of a demo. They run in a temporary directory, and are stopped when this
 * program exits.
 *
 * <p>Threading: {@link #close} may be called from any thread. The other methods are confined to one thread.
 */
public final class DemoServers implements AutoCloseable {
    /** The only address on which the demo's servers listen. */
    public static final String HOST = "127.0.0.1";

    private static final long STOP_SECONDS = 10;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Matches the line that a server prints once it accepts requests, and captures its host and port. */
    private static final Pattern LISTENING = Pattern.compile("BlockDB server listening on (\\S+)\\R");

    /** A started server process, with the file that receives its standard output and standard error. */
    public record Server(String name, Process process, Path log) {}

    private final Cancellation cancellation;
    private final Path directory;
    private final List<Server> servers = new ArrayList<>();
    private final Thread shutdownHook = new Thread(this::close, "blockdb-demo-end");
    private boolean closed;

    public DemoServers(Cancellation cancellation) throws IOException {
        this.cancellation = cancellation;
        this.directory = Files.createTempDirectory("blockdb-demo-");
        // Create "target" in the servers' working directory. Otherwise the Chronicle library would leave a directory
        // behind in the system's temporary directory.
        Files.createDirectory(directory.resolve("target"));
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    /** Returns the temporary directory in which the servers run. {@link #close} deletes it. */
    public Path directory() {
        return directory;
    }

    /** Returns whether a port is free on the loopback interface. */
    public static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException taken) {
            return false;
        }
    }

    /** Throws if a port is in use on the loopback interface. */
    public static void checkFree(int port) throws IOException {
        if (!isFree(port)) {
            throw new IOException("port " + port + " is taken; choose another with --port");
        }
    }

    /**
     * Starts a server process, without waiting until it accepts requests.
     *
     * @param settings environment variables for the server
     * @throws IOException if the server is not installed beside this program
     */
    public synchronized Server start(String name, int heapMegabytes, Map<String, String> settings, String... arguments)
            throws IOException {
        if (closed) {
            throw new IOException("the demo has ended");
        }
        List<String> words = new ArrayList<>(List.of("--host", HOST));
        words.addAll(List.of(arguments));
        Path log = directory.resolve(name + ".log");
        ProcessBuilder builder = new ProcessBuilder()
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectInput(ProcessBuilder.Redirect.DISCARD.file())
                .redirectOutput(log.toFile());
        // Do not pass on the user's BLOCKDB_ settings, other than Java's, because they are meant for another server.
        builder.environment().keySet().removeIf(key -> key.startsWith("BLOCKDB_") && !key.startsWith("BLOCKDB_JAVA"));
        builder.environment().put("BLOCKDB_CDS", "use"); // Creating a CDS archive would delay the first page.
        builder.environment().putIfAbsent("BLOCKDB_JAVA_OPTS", "-Xmx" + heapMegabytes + "m");
        builder.environment().putAll(settings);
        if (Windows.IS_HOST) {
            // Run Java directly rather than the launcher, because killing cmd.exe would leave the server running.
            Path java = Path.of(System.getProperty("java.home"), "bin", "java.exe");
            String jar = installed("blockdb-server-" + Version.number() + ".jar");
            builder.command(java.toString(), "-Xmx" + heapMegabytes + "m", "-Dfile.encoding=UTF-8", "-jar", jar);
            builder.environment().put(WindowsArguments.VARIABLE, WindowsArguments.join(words));
        } else {
            builder.command(installed("../bin/blockdb-server")).command().addAll(words);
        }
        Server server = new Server(name, builder.start(), log);
        servers.add(server);
        return server;
    }

    /**
     * Resolves a file of the server's installation against the directory of this program's jar, and throws if it is
     * missing.
     */
    private static String installed(String file) throws IOException {
        try {
            Path jar = Path.of(DemoServers.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            Path server = jar.resolveSibling(file).normalize();
            if (Files.isRegularFile(server)) {
                return server.toString();
            }
            throw new IOException("there is no server to start: " + server + " is missing");
        } catch (URISyntaxException e) {
            throw new IOException("the installation directory of this program is unknown", e);
        }
    }

    /**
     * Waits until a server accepts requests, and returns its URL.
     *
     * @throws IOException if any of the demo's servers has exited. The message contains that server's output
     */
    public String awaitUrl(Server server) throws IOException {
        while (true) {
            for (Server any : servers) {
                if (!any.process().isAlive()) {
                    throw new IOException(any.name() + " has ended: "
                            + Files.readString(any.log()).strip());
                }
            }
            Matcher listening = LISTENING.matcher(Files.readString(server.log()));
            if (listening.find()) {
                return "http://" + listening.group(1);
            }
            cancellation.pause(POLL_NANOS);
        }
    }

    /** Waits until all servers have ended. */
    public void awaitEnd() {
        while (servers.stream().anyMatch(server -> server.process().isAlive())) {
            cancellation.pause(POLL_NANOS);
        }
    }

    /** Ends the servers and deletes the temporary directory. */
    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        servers.forEach(server -> server.process().destroy());
        for (Server server : servers) {
            try {
                if (!server.process().waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                    server.process().destroyForcibly().waitFor();
                }
            } catch (InterruptedException e) {
                server.process().destroyForcibly();
                Thread.currentThread().interrupt();
            }
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the data of the demo could not be deleted: " + directory, e);
        }
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException exiting) {
            return; // The JVM is already shutting down, so the hook cannot be removed.
        }
    }
}
