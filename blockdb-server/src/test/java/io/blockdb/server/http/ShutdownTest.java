package io.blockdb.server.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.server.http.fixtures.RunningServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A server stops normally, whatever its clients do. */
@Timeout(60)
@Tag("gate")
final class ShutdownTest {
    private static final String BODY = "{\"key\":\"k\",\"value\":\"v\"}";
    private static final String CONTINUE = "HTTP/1.1 100 Continue\r\n\r\n";

    @TempDir
    private Path directory;

    private RunningServer start(String shutdownTimeout) throws IOException {
        return new RunningServer(directory, Map.of("server.shutdown_timeout", shutdownTimeout));
    }

    /** Returns once the server waits for the body. */
    private static Socket beginWrite(RunningServer server) throws IOException {
        Socket client = new Socket(InetAddress.getLoopbackAddress(), server.port());
        String head = "POST /api/v1/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + BODY.length()
                + "\r\nExpect: 100-continue\r\n\r\n";
        client.getOutputStream().write(head.getBytes(US_ASCII));
        assertEquals(CONTINUE, new String(client.getInputStream().readNBytes(CONTINUE.length()), US_ASCII));
        return client;
    }

    @Test
    void anIdleConnectionThatMissedTheStartOfTheShutdownIsClosedToo() throws Exception {
        Server jetty = new Server();
        HttpConnector port = new HttpConnector(jetty, new HttpConnectionFactory());
        port.setHost("127.0.0.1");
        jetty.addConnector(port);
        jetty.start();
        try (Socket client = new Socket(port.getHost(), port.getLocalPort())) {
            while (port.getConnectedEndPoints().isEmpty()) {
                Thread.sleep(5);
            }
            Future<Void> closed = port.shutdown();
            // A connection that is accepted at that moment keeps its long timeout.
            port.getConnectedEndPoints().forEach(late -> late.setIdleTimeout(TimeUnit.HOURS.toMillis(1)));

            closed.get();
            assertEquals(-1, client.getInputStream().read());
        } finally {
            jetty.stop();
        }
    }

    @Test
    void aRequestThatOutlastsTheTimeoutIsCutOffAndIsNoFailureOfTheServer() throws IOException {
        RunningServer server = start("1ms");
        assertEquals(201, server.post("/api/v1/put", BODY).status());
        Socket client = beginWrite(server);
        try (client) {
            server.close();
        }

        try (RunningServer again = start("0s")) {
            assertEquals("v", again.get("/api/v1/get/k").field("value"));
        }
    }
}
