package io.blockdb.cli;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Passes connections from a second loopback address to the same port of the first, and can stop passing their bytes. */
final class Cable implements AutoCloseable {
    static final String HOST = "127.0.0.2";

    private final ServerSocket listener;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile CompletableFuture<?> connected = CompletableFuture.completedFuture(null);

    Cable(int port) throws IOException {
        listener = new ServerSocket();
        listener.bind(new InetSocketAddress(HOST, port));
        Future<?> unused = threads.submit(() -> {
            for (; ; ) {
                Socket caller = listener.accept();
                Future<?> unusedConnection = threads.submit(() -> connect(caller, port));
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
        try (from;
                to) {
            to.setTcpNoDelay(true);
            byte[] bytes = new byte[64 << 10];
            for (int length; (length = from.getInputStream().read(bytes)) >= 0; ) {
                connected.join();
                to.getOutputStream().write(bytes, 0, length);
            }
            return from;
        }
    }

    /** Holds back all bytes. They arrive late, after {@link #mend}. */
    void cut() {
        connected = new CompletableFuture<>();
    }

    void mend() {
        connected.complete(null);
    }

    @Override
    public void close() throws IOException {
        mend();
        listener.close();
        threads.shutdownNow();
    }
}
