package io.blockdb.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * SeaweedFS, a real S3 server. It takes 18 seconds to start, so all tests of a JVM share one, and it ends with the JVM.
 * curl signs the requests of this class. Their keys must need no escaping.
 */
public final class Seaweed implements S3Server {
    private static @Nullable Seaweed shared;

    private final AtomicInteger buckets = new AtomicInteger();
    private final String curl = Program.CURL.require();
    private final int port = Ports.reserve();

    /** Returns the server, or ends the test if it is not installed. */
    public static synchronized Seaweed shared() throws IOException, InterruptedException {
        if (shared == null) {
            shared = new Seaweed(Program.SEAWEEDFS.require());
        }
        return shared;
    }

    private Seaweed(String weed) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory("seaweed");
        List<String> command = new ArrayList<>(List.of(weed, "server", "-dir=" + directory, "-s3"));
        command.addAll(List.of("-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3.port.iceberg=0", "-master.telemetry=false"));
        command.addAll(List.of("-master.volumeSizeLimitMB=256", "-volume.max=1000", "-master.peers=none"));
        command.add("-filer.localSocket=" + directory.resolve("filer.sock"));
        command.add("-s3.localSocket=" + directory.resolve("s3.sock"));
        List<Path> sockets = new ArrayList<>();
        for (String part : List.of("master", "volume", "filer", "s3")) {
            int grpc = Ports.reserve();
            command.add("-" + part + ".port=" + (part.equals("s3") ? port : Ports.reserve()));
            command.add("-" + part + ".port.grpc=" + grpc);
            sockets.add(Path.of("/tmp/seaweedfs-" + part + "-grpc-" + grpc + ".sock")); // No option moves these.
        }
        Path log = directory.resolve("log");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().putAll(VARIABLES);
        Process process = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(process, directory, sockets)));
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        while (true) {
            try {
                overwrite(newBucket(false), "ready", new byte[1]);
                return;
            } catch (IOException notYet) {
                if (process.waitFor(250, TimeUnit.MILLISECONDS) || System.nanoTime() - deadline > 0) {
                    throw new IOException("SeaweedFS did not start:\n" + Files.readString(log), notYet);
                }
            }
        }
    }

    private static void stop(Process process, Path directory, List<Path> sockets) {
        process.destroyForcibly().onExit().join();
        try {
            Directories.delete(directory);
            for (Path socket : sockets) {
                Files.deleteIfExists(socket);
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @Override
    public int port() {
        return port;
    }

    @Override
    public String newBucket(boolean locking) throws IOException {
        String name = "bucket-" + buckets.incrementAndGet();
        send("PUT", name, new byte[0], "x-amz-bucket-object-lock-enabled: " + locking);
        return name;
    }

    @Override
    public void overwrite(String bucket, String key, byte[] content) throws IOException {
        send("PUT", bucket + "/" + key, content, "content-type: application/octet-stream");
    }

    @Override
    public void hide(String bucket, String key) throws IOException {
        send("DELETE", bucket + "/" + key, new byte[0], "content-type: application/octet-stream");
    }

    private void send(String method, String path, byte[] body, String header) throws IOException {
        List<String> command = new ArrayList<>(List.of(curl, "-q", "-sS", "--fail-with-body", "--noproxy", "*"));
        command.addAll(List.of("--max-time", "60", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", KEY_ID + ":" + SECRET));
        command.addAll(List.of("-X", method, "-H", header, "-H", "x-amz-content-sha256: " + sha256(body)));
        command.addAll(List.of("--data-binary", "@-", "http://127.0.0.1:" + port + "/" + path));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (OutputStream in = process.getOutputStream()) {
            in.write(body);
        }
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        try {
            if (process.waitFor() != 0) {
                throw new IOException(method + " " + path + ": " + output);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(method + " " + path);
        }
    }

    private static String sha256(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError(impossible);
        }
    }
}
