package io.blockdb.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Passes connections on to a port of the loopback address, and can stop passing their bytes. */
public final class Cable implements AutoCloseable {
    /** A second loopback address, which only Linux has by itself. */
    public static final String HOST = "127.0.0.2";

    private final ServerSocket listener;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final Set<Socket> stranded = ConcurrentHashMap.newKeySet();
    private volatile int target;
    private volatile CompletableFuture<?> connected = CompletableFuture.completedFuture(null);

    /** Listens on the same port of {@link #HOST}. */
    public Cable(int port) throws IOException {
        this(new InetSocketAddress(HOST, port), port);
    }

    /** Listens on another address. */
    public Cable(InetSocketAddress address, int port) throws IOException {
        target = port;
        listener = new ServerSocket();
        listener.bind(address);
        Future<?> unused = threads.submit(() -> {
            for (; ; ) {
                Socket caller = listener.accept();
                Future<?> unusedConnection = threads.submit(() -> connect(caller, target));
            }
        });
    }

    private Object connect(Socket caller, int port) throws IOException {
        try (caller;
                Socket called = new Socket(InetAddress.getLoopbackAddress(), port)) {
            Future<?> unused = threads.submit(() -> pass(called, caller));
            return pass(caller, called);
        }
    }

    private Object pass(Socket from, Socket to) throws IOException {
        open.add(from);
        try (from;
                to) {
            to.setTcpNoDelay(true);
            byte[] bytes = new byte[64 << 10];
            for (int length; (length = from.getInputStream().read(bytes)) >= 0; ) {
                connected.join();
                if (!stranded.contains(from)) {
                    to.getOutputStream().write(bytes, 0, length);
                }
            }
            return from;
        } finally {
            open.remove(from);
        }
    }

    /** Holds back all bytes. They arrive late, after {@link #mend}. */
    public void cut() {
        connected = new CompletableFuture<>();
    }

    /** Passes bytes again. */
    public void mend() {
        connected.complete(null);
    }

    /** Drops all later bytes of the connections that are open now, without a reset. New connections work. */
    public void strand() {
        stranded.addAll(open);
    }

    /** Leads new connections to another port, as a name does that gets another address. Open connections stay. */
    public void leadTo(int port) {
        target = port;
    }

    /** Ends the connections that are open now. */
    public void reset() throws IOException {
        for (Socket socket : open) {
            socket.close();
        }
    }

    @Override
    public void close() throws IOException {
        mend();
        listener.close();
        threads.shutdownNow();
        reset();
    }
}
