package io.blockdb.raft.calls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Queue;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the responses of a server-streaming call, prefetching them into a bounded buffer. gRPC's own iterator requests
 * a response only after the previous one was consumed, which costs two thread switches for each small block.
 *
 * <p>Threading: one thread reads the responses.
 */
public final class PrefetchedResponses implements AutoCloseable {
    private static final int BYTES_MAX = 4 << 20;

    private final ClientCall<byte[], byte[]> call;

    @GuardedBy("this")
    private final Queue<byte[]> responses = new ArrayDeque<>();

    /**
     * The total size of the buffered responses. The next response has been requested whenever this is below
     * {@link #BYTES_MAX}.
     */
    @GuardedBy("this")
    private long bytes;

    @GuardedBy("this")
    private @Nullable Status end;

    public PrefetchedResponses(Channel channel, MethodDescriptor<byte[], byte[]> method, byte[] request) {
        call = channel.newCall(method, CallOptions.DEFAULT.withExecutor(Runnable::run));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] response) {
                        received(response);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        ended(status);
                    }
                },
                new Metadata());
        call.sendMessage(request);
        call.halfClose();
        call.request(1);
    }

    private synchronized void received(byte[] response) {
        responses.add(response);
        bytes += response.length;
        if (bytes < BYTES_MAX) {
            call.request(1);
        }
        notifyAll();
    }

    private synchronized void ended(Status status) {
        end = status;
        notifyAll();
    }

    /**
     * Waits for the next response and returns it, or null after the last one.
     *
     * @throws StatusRuntimeException if the call has failed
     */
    public synchronized byte @Nullable [] next() throws InterruptedIOException {
        try {
            while (responses.isEmpty() && end == null) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("this server is stopping");
        }
        byte[] response = responses.poll();
        if (response != null) {
            bytes -= response.length;
            if (bytes < BYTES_MAX && bytes + response.length >= BYTES_MAX) {
                call.request(1);
            }
        } else if (end != null && !end.isOk()) {
            throw end.asRuntimeException();
        }
        return response;
    }

    /** Cancels the call. Without this, the sender would wait for ever if the reader stops early. */
    @Override
    public void close() {
        call.cancel("the reader has stopped", null);
    }
}
