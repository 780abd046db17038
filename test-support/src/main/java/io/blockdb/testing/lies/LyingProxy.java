package io.blockdb.testing.lies;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockdb.testing.lies.RoundTrip.Reply;
import io.blockdb.testing.lies.RoundTrip.Request;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Stands before a test's own server on the loopback address. A {@link Responder} of the test's choice answers the
 * requests below {@code /api/}, and the proxy records these exchanges. Pages and their scripts always come from the
 * server.
 */
public final class LyingProxy implements AutoCloseable {
    /** A command that runs in the test's process leaves its idle connection open for a while. */
    private static final int CONNECTIONS_MAX = 256;

    private record Call(Responder responder, List<RoundTrip> exchanges) {}

    private final ServerSocket listener = new ServerSocket(0, 200, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<Socket> connections = ConcurrentHashMap.newKeySet();
    private final Responder server;
    private volatile Call call;

    /** Starts on a free port, and passes all requests to the server. */
    public LyingProxy(Responder server) throws IOException {
        this.server = server;
        this.call = new Call(server, new CopyOnWriteArrayList<>());
        threads.execute(this::accept);
    }

    /** The address for clients. */
    public String url() {
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    /** Lets this responder answer from now on. The returned list grows by each of its exchanges. */
    public List<RoundTrip> answerWith(Responder responder) throws IOException {
        if (connections.size() > CONNECTIONS_MAX) {
            disconnect();
        }
        Call next = new Call(responder, new CopyOnWriteArrayList<>());
        call = next;
        return next.exchanges();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                connections.add(client);
                threads.execute(() -> serve(client));
            }
        } catch (IOException closed) {
            // The proxy was closed.
        }
    }

    private void serve(Socket client) {
        try (client) {
            client.setTcpNoDelay(true);
            InputStream in = new BufferedInputStream(client.getInputStream());
            for (Reply reply = answer(read(in)); !reply.equals(Reply.LOST); reply = answer(read(in))) {
                client.getOutputStream().write(bytes(reply));
            }
        } catch (IOException closed) {
            // One side has gone, which ends this connection.
        } finally {
            connections.remove(client);
        }
    }

    private Reply answer(Request request) throws IOException {
        if (!request.target().startsWith("/api/")) {
            return server.answer(request);
        }
        Call current = call;
        Reply reply = Reply.LOST;
        try {
            reply = current.responder().answer(request);
            return reply;
        } finally {
            current.exchanges().add(new RoundTrip(request, reply));
        }
    }

    private static Request read(InputStream in) throws IOException {
        String[] first = line(in).split(" ", -1);
        Map<String, String> headers = new HashMap<>();
        for (String line = line(in); !line.isEmpty(); line = line(in)) {
            String[] header = line.split(": *", 2);
            headers.put(header[0].toLowerCase(Locale.ROOT), header[1]);
        }
        byte[] body = in.readNBytes(Integer.parseInt(headers.getOrDefault("content-length", "0")));
        return new Request(first[0], first[1], headers, new String(body, ISO_8859_1));
    }

    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException();
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    private static byte[] bytes(Reply reply) {
        StringBuilder text = new StringBuilder("HTTP/1.1 " + reply.status() + " Answer\r\n");
        reply.headers().forEach((name, value) -> text.append(name + ": " + value + "\r\n"));
        text.append("content-length: " + reply.body().length() + "\r\n\r\n").append(reply.body());
        return text.toString().getBytes(ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        listener.close();
        disconnect();
        threads.shutdown();
    }

    private void disconnect() throws IOException {
        for (Socket client : connections) {
            client.close();
        }
    }
}
