package io.blockdb.testing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Stands before an HTTP server on the loopback address, and lets chosen requests fail. */
public final class FaultyProxy implements AutoCloseable {
    private static final Pattern LENGTH = Pattern.compile("(?i)\r\ncontent-length: *(\\d+)");

    /** What happens to a request. */
    public enum Fault {
        NONE,
        /** The proxy answers 503. */
        UNAVAILABLE,
        /** No answer comes until the client gives up. */
        SILENCE,
        /** The server gets half of the body, and the connection breaks. */
        HALF_REQUEST,
        /** The server does the work, and the connection breaks. */
        LOST_ANSWER,
        /** The client gets all but the last byte of the answer, until it gives up. */
        STALLED_ANSWER
    }

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Queue<String> requests = new ConcurrentLinkedQueue<>();
    private final int target;
    private volatile Function<String, Fault> rule = request -> Fault.NONE;

    public FaultyProxy(int target) throws IOException {
        this.target = target;
        start(() -> {
            while (!listener.isClosed()) {
                Socket client = listener.accept();
                start(() -> serve(client));
            }
        });
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** Sets what decides about each request. It gets the method and the target, such as {@code PUT /a/b}. */
    public void decide(Function<String, Fault> newRule) {
        rule = newRule;
    }

    /** Method and target of the requests so far. A test may clear them. */
    public Queue<String> requests() {
        return requests;
    }

    private void serve(Socket client) throws IOException {
        try (client) {
            InputStream in = new BufferedInputStream(client.getInputStream());
            StringBuilder head = new StringBuilder();
            while (head.indexOf("\r\n\r\n", Math.max(0, head.length() - 4)) < 0) {
                int next = in.read();
                if (next < 0) {
                    return;
                }
                head.append((char) next);
            }
            Matcher length = LENGTH.matcher(head);
            byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
            String request = head.substring(0, head.indexOf(" HTTP/"));
            requests.add(request);
            Fault fault = rule.apply(request);
            head.insert(head.length() - 2, "Connection: close\r\n");
            OutputStream out = client.getOutputStream();
            switch (fault) {
                case NONE -> out.write(forward(head, body, body.length));
                case UNAVAILABLE ->
                    out.write(
                            "HTTP/1.1 503 Busy\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".getBytes(ISO_8859_1));
                case SILENCE -> in.transferTo(OutputStream.nullOutputStream());
                case HALF_REQUEST -> forward(head, body, body.length / 2);
                case LOST_ANSWER -> forward(head, body, body.length);
                case STALLED_ANSWER -> {
                    byte[] answer = forward(head, body, body.length);
                    out.write(answer, 0, answer.length - 1);
                    in.transferTo(OutputStream.nullOutputStream());
                }
            }
        }
    }

    private byte[] forward(CharSequence head, byte[] body, int bytes) throws IOException {
        try (Socket server = new Socket(InetAddress.getLoopbackAddress(), target)) {
            server.setTcpNoDelay(true);
            // One write: a server may refuse after the head, and would reset the connection if the body came later.
            server.getOutputStream().write((head + new String(body, 0, bytes, ISO_8859_1)).getBytes(ISO_8859_1));
            if (bytes < body.length) {
                server.shutdownOutput();
            }
            return server.getInputStream().readAllBytes();
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    private static void start(Work work) {
        Thread thread = new Thread(
                () -> {
                    try {
                        work.run();
                    } catch (IOException closed) {
                        // One side has gone, which ends this connection.
                    }
                },
                "faulty-proxy");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
