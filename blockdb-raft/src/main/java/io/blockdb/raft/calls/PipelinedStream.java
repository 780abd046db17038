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
 * A call to another member that stays open and carries many requests. A call for each request would cost several times
 * as much. The other member answers the requests in their order.
 *
 * <p>Threading: any thread. Answers complete in a thread of the connection, which must not wait.
 */
public final class PipelinedStream {

    /** A line whose oldest request has waited this long is given up, so that its requests do not pile up. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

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

    /** Sends a request. The future fails if the line breaks; the other member may have got the request then. */
    public CompletableFuture<byte[]> send(byte[] request) {
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        synchronized (this) {
            unanswered.add(new Request(answer, System.nanoTime()));
            if (broken == null) {
                call.sendMessage(request);
            }
        }
        failIfBroken();
        return answer;
    }

    /** Whether further requests can expect an answer. */
    boolean isUsable() {
        Request oldest = unanswered.peek();
        return broken == null && (oldest == null || System.nanoTime() - oldest.sentAt() < PATIENCE_NANOS);
    }

    /** Ends the call, and fails the requests that have no answer. */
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
        public void onMessage(byte[] answer) {
            Request request = unanswered.poll();
            if (request == null) {
                return;
            }
            // Once the line is broken, other threads remove requests too, and the order says nothing.
            Throwable cause = broken;
            if (cause == null) {
                request.answer().complete(answer);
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
     * The other end of lines: takes the requests in the thread of the connection, and sends the answers in their order.
     *
     * @param answers gets the caller's id in Raft, which is empty for an older release, and the request. Its future
     *     must not fail
     * @param needless whether nobody waits for an answer. Such answers are sent together, a moment later
     */
    public static ServerCallHandler<byte[], byte[]> answering(
            BiFunction<String, byte[], CompletableFuture<byte[]>> answers, Predicate<byte[]> needless) {
        return (call, headers) -> {
            String caller = Objects.toString(headers.get(RecipientId.CALLER), "");
            call.sendHeaders(new Metadata());
            call.request(Integer.MAX_VALUE);
            return new ServerCall.Listener<>() {
                private final List<byte[]> owed = new ArrayList<>();

                /** Completes once all requests so far have their answers. */
                private CompletableFuture<?> answered = CompletableFuture.completedFuture(null);

                @Override
                public void onMessage(byte[] request) {
                    answered = answered.thenAcceptBoth(answers.apply(caller, request), (before, answer) -> owe(answer));
                }

                private void owe(byte[] answer) {
                    synchronized (call) {
                        owed.add(answer);
                        if (!needless.test(answer)) {
                            sendOwed();
                        } else if (owed.size() == 1) {
                            LATER.execute(this::sendOwed);
                        }
                    }
                }

                private void sendOwed() {
                    synchronized (call) {
                        owed.forEach(call::sendMessage);
                        owed.clear();
                    }
                }
            };
        };
    }
}
