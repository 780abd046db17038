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
 * A socket that closes itself when a read has waited too long for a byte, unless PostgreSQL is still executing the
 * request.
 *
 * <p>pgjdbc's {@code socketTimeout} cannot do this. In a replication stream the driver treats a timeout as "no message
 * yet", even in the middle of a message. It would also abort a statement that is legitimately waiting, such as the
 * creation of a slot.
 *
 * <p>Only reads have a deadline. Requests are small, so a write never waits for the peer.
 *
 * <p>Threading: one reader at a time.
 */
public final class DeadlineSocket extends Socket {

    /** The longest that a read blocks before it checks the deadline. */
    private static final int SLICE_MILLIS = 1_000;

    /** The interval between probes of whether the server is still executing an overdue request. */
    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Deadline deadline;

    /** The read timeout that the driver has set; 0 for none. */
    private int driverMillis;

    /**
     * Whether a read has begun and no byte has arrived since. The deadline runs only then, so time without any read
     * does not count as silence.
     */
    private boolean waiting;

    /**
     * While waiting for a byte, the {@link System#nanoTime} at which the server is next probed or the socket is closed.
     */
    private long dueNanos;

    /**
     * Whether the last probe found that the server is not executing the request. The response may still be in transit,
     * so the socket waits another {@link #SLICE_MILLIS} before it closes.
     */
    private boolean serverIdle;

    /**
     * How long a connection may be silent, and how to find out whether to wait longer.
     *
     * @param serverWorks checks, on another connection, whether the server is still executing this connection's request
     */
    record Deadline(int seconds, BooleanSupplier serverWorks) {}

    /**
     * Thrown by a read that has exceeded the deadline. It is not a {@link SocketTimeoutException}, which the driver
     * would swallow.
     */
    static final class SilenceException extends SocketException {
        private static final long serialVersionUID = 1L;

        SilenceException(int seconds) {
            super("the connection has been silent for " + seconds + " s");
        }
    }

    /**
     * The socket factory for pgjdbc. The driver instantiates the factory by class name, and can pass it only a string.
     * The deadline is therefore registered under an id, and the id is passed.
     */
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

        /** Creates an unconnected socket. This is the only overload that pgjdbc calls. */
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

    /**
     * Returns an input stream whose reads enforce the deadline. TLS reads from this stream too, so the deadline also
     * covers encrypted connections.
     */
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
            serverIdle = false;
            dueNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(deadline.seconds());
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
        if (System.nanoTime() - dueNanos < 0) {
            return;
        }
        if (serverIdle) {
            close();
            throw new SilenceException(deadline.seconds());
        }
        serverIdle = !deadline.serverWorks().getAsBoolean();
        dueNanos = System.nanoTime() + (serverIdle ? TimeUnit.MILLISECONDS.toNanos(SLICE_MILLIS) : PROBE_NANOS);
    }
}
