package io.blockdb.system.postgres;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Leads connections for replication to PostgreSQL, and all others to a pool. PgBouncer does that itself from version 1.23 on, but
 * Debian 12 has an older one. Clients need {@code sslmode=disable}.
 */
final class ReplicationRouter implements AutoCloseable {

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();

    ReplicationRouter(int postgres, int pool) throws IOException {
        Future<?> unused = threads.submit(() -> {
            for (; ; ) {
                Socket caller = listener.accept();
                Future<?> unusedConnection = threads.submit(() -> route(caller, postgres, pool));
            }
        });
    }

    private long route(Socket caller, int postgres, int pool) throws IOException {
        DataInputStream in = new DataInputStream(caller.getInputStream());
        int length = in.readInt();
        byte[] login = in.readNBytes(length - Integer.BYTES);
        boolean replication = new String(login, ISO_8859_1).contains("\0replication\0");
        Socket called = new Socket(InetAddress.getLoopbackAddress(), replication ? postgres : pool);
        DataOutputStream out = new DataOutputStream(called.getOutputStream());
        out.writeInt(length);
        out.write(login);
        Future<?> unused = threads.submit(() -> pass(called, caller));
        return pass(caller, called);
    }

    private static long pass(Socket from, Socket to) throws IOException {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            return from.getInputStream().transferTo(to.getOutputStream());
        }
    }

    int port() {
        return listener.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdown();
    }
}
