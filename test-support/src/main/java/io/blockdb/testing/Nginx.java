package io.blockdb.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A real nginx on one port of the loopback address. It is a single process, and writes only to its directory. */
public final class Nginx implements AutoCloseable {
    private static final String CONFIGURATION = """
            daemon off;
            master_process off;
            pid nginx.pid;
            error_log stderr;
            events {}
            http {
                access_log off;
                client_body_temp_path body;
                proxy_temp_path proxy;
                fastcgi_temp_path fastcgi;
                scgi_temp_path scgi;
                uwsgi_temp_path uwsgi;
                include site.conf;
            }
            """;

    private final int port = Ports.reserve();
    private final Path log;
    private final Process process;

    /**
     * Starts it, and returns once it listens.
     *
     * @param site what a file in {@code conf.d} would hold. The port after each {@code listen} becomes {@link #port}
     */
    public Nginx(Path directory, String site) throws IOException, InterruptedException {
        String program = Program.NGINX.require();
        Files.createDirectories(directory);
        Files.writeString(directory.resolve("nginx.conf"), CONFIGURATION);
        Files.writeString(directory.resolve("site.conf"), site.replaceAll("listen \\d+", "listen 127.0.0.1:" + port));
        log = directory.resolve("log");
        Path pid = directory.resolve("nginx.pid");
        Files.deleteIfExists(pid);
        process = new ProcessBuilder(program, "-p", directory.toAbsolutePath() + "/", "-c", "nginx.conf")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            // nginx writes this file after it has opened its port.
            Await.await("nginx listens", () -> Files.exists(pid) || !process.isAlive());
            if (!process.isAlive()) {
                throw new AssertionError("nginx has ended:\n" + log());
            }
        } catch (AssertionError e) {
            close();
            throw e;
        }
    }

    /** The port that it listens on. */
    public int port() {
        return port;
    }

    /** The errors that it has logged. */
    public String log() throws IOException {
        return Files.readString(log);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
