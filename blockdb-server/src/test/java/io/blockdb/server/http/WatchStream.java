package io.blockdb.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The client's side of a stream. */
final class WatchStream implements AutoCloseable {
    private final HttpURLConnection connection;
    private final BufferedReader lines;

    @Nullable
    String lastId;

    WatchStream(RunningServer server, String path, @Nullable String resume) throws IOException {
        connection = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + server.port() + path).toURL().openConnection();
        connection.setReadTimeout(60_000);
        connection.setRequestProperty("Accept", "text/event-stream");
        if (resume != null) {
            connection.setRequestProperty("Last-Event-ID", resume);
        }
        assertEquals(200, connection.getResponseCode());
        assertEquals(
                "text/event-stream;charset=utf-8", connection.getContentType().replace(" ", ""));
        lines = new BufferedReader(new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8));
        while (lastId == null) {
            line();
        }
    }

    private @Nullable String line() throws IOException {
        String line = lines.readLine();
        if (line != null && line.startsWith("id: ")) {
            lastId = line.substring(4);
        }
        return line;
    }

    /** The data of the next event; null at the end. */
    @Nullable
    String next() throws IOException {
        for (String line; (line = line()) != null; ) {
            if (line.startsWith("data: ")) {
                return line.substring(6);
            }
        }
        return null;
    }

    @Override
    public void close() {
        connection.disconnect();
    }
}
