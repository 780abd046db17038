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
 * Runs a {@code get} or {@code put} with {@code --url}, so that {@code blockdb-cds} learns which classes a request
 * loads. The request goes to a port that this process opens itself, because any other port may belong to somebody else.
 */
final class RequestTraining {
    /** An answer that fits both commands. */
    private static final String ANSWER =
            "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n" + """
            {"success":true,"table":"default","key":"a2V5","value":"","encoding":"base64","sequence_number":1,
            "height":1,"block_hash":"%s","timestamp":1}
            """.formatted(Hash.ZERO);

    private RequestTraining() {}

    /** Runs the command of the arguments, whose key is {@code key}, and ends the process. */
    public static void main(String[] args) throws IOException {
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        try (ServerSocket listener = new ServerSocket(0, 1, loopback)) {
            DaemonThreads.start("blockdb-training", () -> answer(listener));
            List<String> command = new ArrayList<>(List.of("--url", "http://127.0.0.1:" + listener.getLocalPort()));
            command.addAll(List.of(args));
            Main.main(command.toArray(new String[0]));
        }
    }

    private static void answer(ServerSocket listener) {
        while (true) {
            try (Socket socket = listener.accept()) {
                socket.getOutputStream().write(ANSWER.getBytes(US_ASCII));
                socket.shutdownOutput();
                // Closing with an unread request would reset the connection.
                socket.getInputStream().transferTo(OutputStream.nullOutputStream());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
