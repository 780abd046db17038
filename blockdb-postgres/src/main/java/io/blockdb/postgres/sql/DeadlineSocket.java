package io.blockdb.postgres.sql;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import javax.net.SocketFactory;

/**
 * A socket that closes itself when its reader has waited too long for a byte.
 *
 * <p>pgjdbc's own {@code socketTimeout} cannot do this. In a stream it takes a time-out for "no message yet", also in
 * the middle of a message. And it would end a statement that rightly waits, such as the creation of a slot.
 *
 * <p>Only reads have a deadline. Requests are small, so a write never waits for the peer.
 *
 * <p>Threading: one reader at a time.
 */
public final class DeadlineSocket extends Socket {

    /** How long a read blocks before it looks at the deadline. */
    private static final int SLICE_MILLIS = 1_000;

    /** The time between two questions whether the server still works. */
    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Deadline deadline;

    /** The time-out that the driver has set; 0 for none. */
    private int driverMillis;

    /** Whether the last read has brought nothing. Time in which nobody wants to read is no silence. */
    private boolean waiting;

    /** While waiting: when the server is asked next, or when the socket is closed. */
    private long dueAt;

    /** Whether the server has denied that it works. Its answer may be on the way, so it gets one more slice. */
    private boolean denied;

    /** @param serverWorks asks, on another connection, whether the server is still busy with this one's request */
    record Deadline(int seconds, BooleanSupplier serverWorks) {}

    /** The failure of a read. It is no {@link SocketTimeoutException}, so the driver does not swallow it. */
    static final class SilenceException extends SocketException {
        private static final long serialVersionUID = 1L;

        SilenceException(int seconds) {
            super("the connection has been silent for " + seconds + " s");
        }
    }

    /** pgjdbc creates this class by its name, and can give it only a text. That text names the deadline. */
    public static final class Factory extends SocketFactory {
        private static final Map<String, Deadline> CONNECTING = new ConcurrentHashMap<>();

        private final Deadline deadline;

        public Factory(String id) {
            deadline = Objects.requireNonNull(CONNECTING.get(id), "the login was given up");
        }

        static Connection connect(String address, Properties properties, Deadline deadline) throws SQLException {
            String id = UUID.randomUUID().toString();
            Properties all = new Properties();
            all.putAll(properties);
            all.remove("socketTimeout");
            all.setProperty("socketFactory", Factory.class.getName());
            all.setProperty("socketFactoryArg", id);
            CONNECTING.put(id, deadline);
            try {
                return new org.postgresql.Driver().connect(address, all);
            } finally {
                CONNECTING.remove(id);
            }
        }

        /** The only method that pgjdbc calls. */
        @Override
        public Socket createSocket() {
            return new DeadlineSocket(deadline);
        }

        @Override
        public Socket createSocket(String host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(String host, int port, InetAddress local, int localPort) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
            throw new UnsupportedOperationException();
        }
    }

    private DeadlineSocket(Deadline deadline) {
        this.deadline = deadline;
    }

    @Override
    public synchronized void setSoTimeout(int millis) {
        driverMillis = millis;
    }

    @Override
    public synchronized int getSoTimeout() {
        return driverMillis;
    }

    /** TLS reads from this stream too, so the deadline holds below it. */
    @Override
    public InputStream getInputStream() throws IOException {
        return new FilterInputStream(super.getInputStream()) {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
            }

            @Override
            public int read(byte[] bytes, int from, int length) throws IOException {
                return readInTime(in, bytes, from, length);
            }
        };
    }

    private int readInTime(InputStream in, byte[] bytes, int from, int length) throws IOException {
        if (!waiting) {
            waiting = true;
            denied = false;
            dueAt = System.nanoTime() + TimeUnit.SECONDS.toNanos(deadline.seconds());
        }
        int wanted = getSoTimeout();
        for (int left = wanted; ; left -= wanted == 0 ? 0 : SLICE_MILLIS) {
            super.setSoTimeout(wanted == 0 ? SLICE_MILLIS : Math.min(left, SLICE_MILLIS));
            try {
                int count = in.read(bytes, from, length);
                waiting = false;
                return count;
            } catch (SocketTimeoutException nothing) {
                closeIfOverdue();
                if (wanted != 0 && left <= SLICE_MILLIS) {
                    throw nothing;
                }
            }
        }
    }

    private void closeIfOverdue() throws IOException {
        if (System.nanoTime() - dueAt < 0) {
            return;
        }
        if (denied) {
            close();
            throw new SilenceException(deadline.seconds());
        }
        denied = !deadline.serverWorks().getAsBoolean();
        dueAt = System.nanoTime() + (denied ? TimeUnit.MILLISECONDS.toNanos(SLICE_MILLIS) : PROBE_NANOS);
    }
}
