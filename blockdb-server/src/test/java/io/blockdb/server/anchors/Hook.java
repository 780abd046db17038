package io.blockdb.server.anchors;

import com.sun.net.httpserver.HttpServer;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Receives the requests of a web hook. */
public final class Hook implements AutoCloseable {
    /** What it has accepted. */
    public final List<GrowthProof> received = new CopyOnWriteArrayList<>();

    volatile int status = 200;
    volatile int answerLength = 1;
    volatile String authorization = "";

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    public Hook() throws IOException {
        server.createContext("/", exchange -> {
            try (exchange) {
                int answer = status;
                authorization = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
                GrowthProof proof = GrowthProof.parse(exchange.getRequestBody().readAllBytes());
                if (answer == 200) {
                    received.add(proof);
                }
                byte[] body = new byte[answerLength];
                exchange.sendResponseHeaders(answer, body.length);
                exchange.getResponseBody().write(body);
            } catch (MalformedException e) {
                throw new IOException(e);
            }
        });
        server.start();
    }

    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/secret-path";
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
