package io.blockdb.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.base.DaemonThreads;
import io.blockdb.base.Hash;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/**
 * A training run for the class data sharing (CDS) archive. It runs a {@code get} or {@code put} with {@code --url}, so
 * that the script {@code blockdb-cds} records which classes a request loads. The request goes to a stub server in this
 * process, so that it cannot reach an unrelated program.
 */
final class RequestTraining {
    /** The stub server's HTTP response, which is valid for both {@code get} and {@code put}. */
    private static final String RESPONSE =
            "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n" + """
            {"success":true,"table":"default","key":"a2V5","value":"","encoding":"base64","sequence_number":1,
            "height":1,"block_hash":"%s","timestamp":1}
            """.formatted(Hash.ZERO);

    private RequestTraining() {}

    /**
     * Runs the command given by the arguments against the stub server, and ends the process. The command must use the
     * literal key "key", which the stub's response names.
     */
    public static void main(String[] args) throws IOException {
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        try (ServerSocket listener = new ServerSocket(0, 1, loopback)) {
            DaemonThreads.start("blockdb-training", () -> serve(listener));
            List<String> command = new ArrayList<>(List.of("--url", "http://127.0.0.1:" + listener.getLocalPort()));
            command.addAll(List.of(args));
            Main.main(command.toArray(new String[0]));
        }
    }

    private static void serve(ServerSocket listener) {
        while (true) {
            try (Socket socket = listener.accept()) {
                socket.getOutputStream().write(RESPONSE.getBytes(US_ASCII));
                socket.shutdownOutput();
                // Drain the request, because closing a socket with unread input would reset the connection.
                socket.getInputStream().transferTo(OutputStream.nullOutputStream());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
