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
 * The answers of a streaming call, received ahead of their reader. The iterator of gRPC asks for each answer only when
 * the last one was taken, which costs two changes of thread for each small block.
 *
 * <p>Threading: one reader.
 */
public final class PrefetchedResponses implements AutoCloseable {
    private static final int BYTES_MAX = 4 << 20;

    private final ClientCall<byte[], byte[]> call;

    @GuardedBy("this")
    private final Queue<byte[]> answers = new ArrayDeque<>();

    /** The next answer was asked for if this is below {@link #BYTES_MAX}. */
    @GuardedBy("this")
    private long bytes;

    @GuardedBy("this")
    private @Nullable Status end;

    public PrefetchedResponses(Channel channel, MethodDescriptor<byte[], byte[]> method, byte[] request) {
        call = channel.newCall(method, CallOptions.DEFAULT.withExecutor(Runnable::run));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] answer) {
                        received(answer);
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

    private synchronized void received(byte[] answer) {
        answers.add(answer);
        bytes += answer.length;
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
     * The next answer, or null after the last one.
     *
     * @throws StatusRuntimeException if the call has failed
     */
    public synchronized byte @Nullable [] next() throws InterruptedIOException {
        try {
            while (answers.isEmpty() && end == null) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("this server is stopping");
        }
        byte[] answer = answers.poll();
        if (answer != null) {
            bytes -= answer.length;
            if (bytes < BYTES_MAX && bytes + answer.length >= BYTES_MAX) {
                call.request(1);
            }
        } else if (end != null && !end.isOk()) {
            throw end.asRuntimeException();
        }
        return answer;
    }

    /** Ends the call. Otherwise the sender would wait for ever after a failure of the reader. */
    @Override
    public void close() {
        call.cancel("the reader has stopped", null);
    }
}
