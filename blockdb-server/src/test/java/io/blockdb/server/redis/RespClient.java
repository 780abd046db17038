package io.blockdb.server.redis;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/** A client that sends any bytes and shows replies as text, such as {@code [:1, "a", nil]}. */
public final class RespClient implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 20_000;

    private final Socket socket;
    private final InputStream in;

    RespClient(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.setTcpNoDelay(true);
        this.in = new BufferedInputStream(socket.getInputStream());
    }

    public static RespClient connect(int port) throws IOException {
        return new RespClient(new Socket(InetAddress.getLoopbackAddress(), port));
    }

    /** Sends a command and returns its reply. */
    String ask(String... words) throws IOException {
        send(words);
        return reply();
    }

    /** Sends commands at once, each as words with spaces between them, and returns their replies with spaces between. */
    public String say(String... commands) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (String command : commands) {
            all.writeBytes(encoded(command.split(" ", -1)));
        }
        raw(all.toByteArray());
        List<String> replies = new ArrayList<>();
        while (replies.size() < commands.length) {
            replies.add(reply());
        }
        return String.join(" ", replies);
    }

    /** A number that {@code INFO} reports. */
    long info(String section, String field) throws IOException {
        return Long.parseLong(ask("INFO", section).replaceAll("(?s).*\n" + field + ":([0-9]+).*", "$1"));
    }

    void send(String... words) throws IOException {
        raw(encoded(words));
    }

    static byte[] encoded(String... words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(latin("*" + words.length + "\r\n"));
        for (String word : words) {
            out.writeBytes(latin("$" + word.length() + "\r\n" + word + "\r\n"));
        }
        return out.toByteArray();
    }

    static byte[] latin(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    void raw(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
        socket.getOutputStream().flush();
    }

    /** The next reply. */
    public String reply() throws IOException {
        String line = line();
        String rest = line.substring(1);
        switch (line.charAt(0)) {
            case '$':
                return rest.equals("-1") ? "nil" : "\"" + bytes(Integer.parseInt(rest)) + "\"";
            case '=':
                return "text " + bytes(Integer.parseInt(rest));
            case '_':
                return "nil";
            case '*':
                return rest.equals("-1")
                        ? "nil"
                        : elements("", Integer.parseInt(rest)).toString();
            case '>':
                return "push " + elements("", Integer.parseInt(rest));
            case '~':
                return "set " + new TreeSet<>(elements("", Integer.parseInt(rest)));
            case '%':
                return "map " + elements("", 2 * Integer.parseInt(rest));
            default:
                return line;
        }
    }

    private List<String> elements(String prefix, int count) throws IOException {
        List<String> elements = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            elements.add(prefix + reply());
        }
        return elements;
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the server has closed the connection");
            }
            line.append((char) next);
        }
        return line.substring(0, line.length() - 1);
    }

    private String bytes(int length) throws IOException {
        byte[] bytes = in.readNBytes(length);
        if (in.read() != '\r' || in.read() != '\n') {
            throw new IOException("a string of " + length + " bytes does not end there");
        }
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /** Whether the server has closed the connection. */
    boolean isClosed() throws IOException {
        return in.read() < 0;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
