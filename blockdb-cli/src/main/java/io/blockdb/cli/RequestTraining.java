package io.blockdb.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/**
 * Runs a {@code get} with {@code --url}, so that {@code blockdb-cds} learns which classes a request loads. The request
 * goes to a port that this process opens itself, because any other port may belong to somebody else.
 */
final class RequestTraining {
    private static final String NOT_FOUND =
            "HTTP/1.1 404 Not Found\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n{}";

    private RequestTraining() {}

    /** Runs the command and ends the process. */
    public static void main(String[] args) throws IOException {
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        try (ServerSocket listener = new ServerSocket(0, 1, loopback)) {
            Thread answerer = new Thread(() -> answer(listener));
            answerer.setDaemon(true);
            answerer.start();
            Main.main(new String[] {"--url", "http://127.0.0.1:" + listener.getLocalPort(), "get", "key"});
        }
    }

    private static void answer(ServerSocket listener) {
        while (true) {
            try (Socket socket = listener.accept()) {
                socket.getOutputStream().write(NOT_FOUND.getBytes(US_ASCII));
                socket.shutdownOutput();
                // Closing with an unread request would reset the connection.
                socket.getInputStream().transferTo(OutputStream.nullOutputStream());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
