package io.blockdb.bench.load;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/** Puts with BlockDB's Java client, as a program would: one client with all addresses, and threads that call it. */
public final class ClientLoad implements Traffic {
    private final BlockDbClient client;
    private final Entries entries;
    private final Recorder nanos = new Recorder(3);
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    private volatile boolean closed;

    /** Starts the threads. */
    public ClientLoad(List<InetSocketAddress> members, int count, Entries entries) {
        this.entries = entries;
        this.client = BlockDbClient.builder(members.stream()
                        .map(member -> "http://" + member.getAddress().getHostAddress() + ":" + member.getPort())
                        .toArray(String[]::new))
                .build();
        for (int i = 0; i < count; i++) {
            threads.add(new Thread(this::put, "client-" + i));
        }
        threads.forEach(Thread::start);
    }

    private void put() {
        try {
            while (!closed) {
                byte[] key = new byte[Entries.KEY_BYTES];
                byte[] value = new byte[Entries.VALUE_BYTES];
                synchronized (entries) {
                    entries.key(ByteBuffer.wrap(key), 0);
                    entries.value(ByteBuffer.wrap(value), 0);
                }
                long begun = System.nanoTime();
                client.put(Key.of(new String(key, StandardCharsets.US_ASCII)), value);
                nanos.recordValue(System.nanoTime() - begun);
            }
        } catch (RuntimeException e) {
            failure.set(e);
        }
    }

    @Override
    public Answers run(double seconds) throws IOException, InterruptedException {
        nanos.reset();
        Thread.sleep((long) (seconds * 1e3));
        if (failure.get() != null) {
            throw new IOException("a put of the client failed", failure.get());
        }
        return new Answers(nanos.getIntervalHistogram(), 0);
    }

    @Override
    public void close() {
        closed = true;
        try (client) {
            for (Thread thread : threads) {
                thread.join(100);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
