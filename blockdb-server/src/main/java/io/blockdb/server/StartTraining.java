package io.blockdb.server;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.base.DaemonThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The training run from which {@code blockdb-cds} builds the server's class data sharing (CDS) archive. It runs a
 * standalone server and then a cluster in the working directory, so that the JVM records the classes that they load.
 * The servers listen on free loopback ports, and stop by themselves.
 */
final class StartTraining {
    private static final long CLUSTER_MINUTES = 3;

    private StartTraining() {}

    /**
     * Runs a server on a new database, then again on the same database, then runs a cluster, and exits the process.
     *
     * @param args the directory that {@code blockdb-cli init} has prepared for the cluster, and the number of puts to
     *     send to the cluster
     */
    public static void main(String[] args) throws IOException, InterruptedException {
        Path settings = Files.writeString(Path.of("training.toml"), "[server]\nhost = \"127.0.0.1\"\nport = 0\n");
        int code = ServerExitCode.DONE;
        for (int start = 0; start < 2 && code == ServerExitCode.DONE; start++) {
            ServerCommand command = new ServerCommand(System.out, System.err, Map.of());
            command.stopAfter(StartTraining::sendSampleRequests);
            code = command.run("--config", settings.toString(), "--data-dir", "training");
        }
        trainCluster(Path.of(args[0]), Integer.parseInt(args[1]));
        System.exit(code);
    }

    /**
     * Runs the cluster workload with a timeout. A failure causes only a warning, because an archive of the classes
     * loaded so far is better than none.
     */
    private static void trainCluster(Path folder, int puts) throws InterruptedException {
        FutureTask<Void> training = new FutureTask<>(() -> {
            new ClusterTraining(folder).run(puts);
            return null;
        });
        DaemonThreads.start("blockdb-training", training);
        try {
            training.get(CLUSTER_MINUTES, TimeUnit.MINUTES);
        } catch (ExecutionException e) {
            warn("failed: " + e.getCause());
        } catch (TimeoutException e) {
            warn("took over " + CLUSTER_MINUTES + " minutes");
        }
    }

    /**
     * Prints a warning that the cluster's training did not finish. The line begins with {@code blockdb-cds:}, because
     * that script shows the user only such lines.
     */
    private static void warn(String outcome) {
        System.err.println("blockdb-cds: the training of a cluster " + outcome
                + ". Members start more slowly with this archive. To try again, delete it and run blockdb-cds");
    }

    /** Returns the IPv4 loopback address, on which the training servers listen even if the JVM prefers IPv6. */
    static InetAddress loopback() throws IOException {
        return InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
    }

    private static void sendSampleRequests(int port) {
        send(port, "GET /health/ready", "");
        send(port, "POST /api/v1/put", "{\"key\":\"key\",\"value\":\"value\"}");
        send(port, "GET /api/v1/get/key", "");
        send(port, "GET /api/v1/receipt/key", "");
    }

    private static void send(int port, String line, String body) {
        String request = line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
                + "Content-Type: application/json\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        try (Socket socket = new Socket(loopback(), port)) {
            socket.getOutputStream().write(request.getBytes(US_ASCII));
            socket.getInputStream().transferTo(System.out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
