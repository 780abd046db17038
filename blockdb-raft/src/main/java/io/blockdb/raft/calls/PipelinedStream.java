package io.blockdb.raft.calls;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * A long-lived gRPC stream to another member that carries many pipelined requests. A separate call for each request
 * would cost several times as much. Responses arrive in request order.
 *
 * <p>Threading: thread-safe. Response futures complete in a network event loop, so their callbacks must not block.
 */
public final class PipelinedStream {

    /**
     * How long the oldest request may be unanswered before the stream counts as unusable, so that requests do not
     * accumulate.
     */
    private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final Executor LATER = CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS, Runnable::run);

    private final ClientCall<byte[], byte[]> call;
    private final Queue<Request> unanswered = new ConcurrentLinkedQueue<>();
    private volatile @Nullable Throwable broken;

    private record Request(CompletableFuture<byte[]> answer, long sentAt) {}

    PipelinedStream(Channel channel, MethodDescriptor<byte[], byte[]> method) {
        call = channel.newCall(method, CallOptions.DEFAULT.withWaitForReady().withExecutor(Runnable::run));
        call.start(new ResponseListener(), new Metadata());
        call.request(Integer.MAX_VALUE);
    }

    /**
     * Sends a request, and returns a future of its response. The future fails if the stream breaks, in which case the
     * other member may have received the request.
     */
    public CompletableFuture<byte[]> send(byte[] request) {
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        synchronized (this) {
            unanswered.add(new Request(response, System.nanoTime()));
            if (broken == null) {
                call.sendMessage(request);
            }
        }
        failIfBroken();
        return response;
    }

    /** Returns whether the stream is neither broken nor stalled. */
    boolean isUsable() {
        Request oldest = unanswered.peek();
        return broken == null && (oldest == null || System.nanoTime() - oldest.sentAt() < STALL_TIMEOUT_NANOS);
    }

    /** Cancels the stream, and fails the outstanding requests. */
    synchronized void close() {
        if (broken == null) {
            broken = new IOException("the member does not answer");
            call.cancel(null, broken);
        }
    }

    private void failIfBroken() {
        Throwable cause = broken;
        for (Request request; cause != null && (request = unanswered.poll()) != null; ) {
            request.answer().completeExceptionally(cause);
        }
    }

    private final class ResponseListener extends ClientCall.Listener<byte[]> {

        @Override
        public void onMessage(byte[] response) {
            Request request = unanswered.poll();
            if (request == null) {
                return;
            }
            // Once the stream is broken, other threads also remove requests, so this response may belong to a different
            // request.
            Throwable cause = broken;
            if (cause == null) {
                request.answer().complete(response);
            } else {
                request.answer().completeExceptionally(cause);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            broken = status.asException();
            failIfBroken();
        }
    }

    /**
     * Creates the server side of a pipelined stream. It handles requests in the network event loop, and sends the
     * responses in request order.
     *
     * @param handler is given the caller's Raft id, which is empty for an older release, and the request. Its future
     *     must not fail
     * @param mayDelay tests whether nobody is waiting for a response. Such responses are buffered for up to 200 ms, and
     *     sent together
     */
    public static ServerCallHandler<byte[], byte[]> answering(
            BiFunction<String, byte[], CompletableFuture<byte[]>> handler, Predicate<byte[]> mayDelay) {
        return (call, headers) -> {
            String caller = Objects.toString(headers.get(RecipientId.CALLER), "");
            call.sendHeaders(new Metadata());
            call.request(Integer.MAX_VALUE);
            return new ServerCall.Listener<>() {
                private final List<byte[]> buffered = new ArrayList<>();

                // A future that completes once the responses to all requests so far have been sent or buffered.
                private CompletableFuture<?> allResponded = CompletableFuture.completedFuture(null);

                @Override
                public void onMessage(byte[] request) {
                    allResponded = allResponded.thenAcceptBoth(
                            handler.apply(caller, request), (before, response) -> enqueue(response));
                }

                private void enqueue(byte[] response) {
                    synchronized (call) {
                        buffered.add(response);
                        if (!mayDelay.test(response)) {
                            flush();
                        } else if (buffered.size() == 1) {
                            LATER.execute(this::flush);
                        }
                    }
                }

                private void flush() {
                    synchronized (call) {
                        buffered.forEach(call::sendMessage);
                        buffered.clear();
                    }
                }
            };
        };
    }
}
