package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.Hash;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.Drainable;
import org.apache.ratis.thirdparty.io.grpc.KnownLength;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.MethodType;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What members ask each other besides Raft itself. Requests and answers are plain bytes; the service runs on the port of Ratis, so a
 * cluster needs one port, one set of certificates and one rule of access.
 */
final class MemberService {
    static final String NAME = "blockdb.Member";

    private static final Logger LOG = LoggerFactory.getLogger(MemberService.class);
    private static final long FULL_WAIT_NANOS = 1_000_000;

    private static final MethodDescriptor<byte[], byte[]> INFO = method("Info", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> PROPOSE = method("Propose", MethodType.BIDI_STREAMING);
    private static final MethodDescriptor<byte[], byte[]> LOG_STATE = method("LogState", MethodType.BIDI_STREAMING);
    private static final MethodDescriptor<byte[], byte[]> CHANGE = method("Change", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> INVITE = method("Invite", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> DISMISS = method("Dismiss", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> STATE = method("State", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> COMPARE = method("Compare", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> CHECKPOINT = method("Checkpoint", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> COSIGN = method("Cosign", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> ERASED = method("Erased", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> ASK = method("Ask", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> BLOCKS = method("Blocks", MethodType.SERVER_STREAMING);

    private MemberService() {}

    private static MethodDescriptor<byte[], byte[]> method(String name, MethodType type) {
        Bytes bytes = new Bytes();
        return MethodDescriptor.newBuilder(bytes, bytes)
                .setType(type)
                .setFullMethodName(NAME + "/" + name)
                .build();
    }

    /** Messages are arrays of bytes. gRPC copies them once, because their length is known. */
    static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new KnownBytes(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                if (!(stream instanceof KnownLength)) {
                    return stream.readAllBytes();
                }
                byte[] bytes = new byte[stream.available()];
                new DataInputStream(stream).readFully(bytes);
                return bytes;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static final class KnownBytes extends ByteArrayInputStream implements KnownLength, Drainable {
        KnownBytes(byte[] bytes) {
            super(bytes);
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            int length = count - pos;
            target.write(buf, pos, length);
            pos = count;
            return length;
        }
    }

    // ---- Answering

    /** Answers the other members. */
    interface Handler {
        MemberInfo info() throws IOException;

        /** Submits a proposal to Raft, if this member leads. */
        Submitted propose(byte[] proposal);

        LogState logState();

        /** Adds or removes a member, if this member leads; returns when the change is committed. */
        void change(MembershipChange change) throws IOException;

        /** Has this server join the cluster of the member with a Raft address; returns at once. */
        void invite(String raftAddress) throws IOException;

        /** Has this server leave the cluster, which has removed it. */
        void dismiss() throws IOException;

        /** This member's ledger after its first blocks. */
        Agreement.State state(long blocks) throws IOException;

        /** Has this member compare its ledger with those of all others; returns at once. */
        void compare(long blocks);

        /** A checkpoint that this member has signed and that covers the block of a height. */
        byte[] checkpoint(long height) throws IOException;

        /** This member's checkpoint of the blocks that another member has signed. */
        byte[] cosign(byte[] note) throws IOException;

        /** How far this member has carried out an erasure; see {@link Erasures}. */
        byte[] erased(byte[] erasure) throws IOException;

        /** Answers a question of the program that runs the other member. */
        CompletableFuture<byte[]> question(byte[] question);

        /** Sends blocks from a height on, and at last the point that they reach. */
        void sendBlocks(long fromHeight, BlockSink sink) throws IOException;
    }

    /** What is known of a proposal that was submitted. */
    enum Submitted {
        /** It was not appended to the log, and never will be. */
        NOT_APPENDED,

        /** It may be in the log. The proposer learns its outcome when it applies the log. */
        UNKNOWN,
        /** It was not appended, because the leader's disk is nearly full. */
        DISK_FULL
    }

    /** Takes one message after the other; waits while the receiver is slower. */
    @FunctionalInterface
    interface BlockSink {
        void send(byte[] message) throws IOException;
    }

    /** @param workers runs what may take long */
    @SuppressWarnings("FutureReturnValueIgnored") // If an answer cannot be sent, the member that asked is gone.
    static ServerServiceDefinition define(Handler handler, Executor workers) {
        return ServerServiceDefinition.builder(NAME)
                .addMethod(INFO, unary(workers, request -> handler.info().encode()))
                .addMethod(
                        PROPOSE,
                        Line.answering(
                                request -> handler.propose(request).name().getBytes(UTF_8)))
                .addMethod(
                        LOG_STATE, Line.answering(request -> handler.logState().encode()))
                .addMethod(CHANGE, unary(workers, request -> {
                    handler.change(MembershipChange.decode(request));
                    return new byte[0];
                }))
                .addMethod(INVITE, unary(workers, request -> {
                    handler.invite(new String(request, UTF_8));
                    return new byte[0];
                }))
                .addMethod(DISMISS, unary(workers, request -> {
                    handler.dismiss();
                    return new byte[0];
                }))
                .addMethod(STATE, unary(workers, request -> {
                    Agreement.State state = handler.state(number(request));
                    return new ByteWriter(2 * Hash.LENGTH)
                            .bytes(state.lastHash().toBytes())
                            .bytes(state.root().toBytes())
                            .toBytes();
                }))
                .addMethod(COMPARE, unary(workers, request -> {
                    handler.compare(number(request));
                    return new byte[0];
                }))
                .addMethod(CHECKPOINT, unary(workers, request -> handler.checkpoint(number(request))))
                .addMethod(COSIGN, unary(workers, handler::cosign))
                .addMethod(ERASED, unary(workers, handler::erased))
                .addMethod(
                        ASK,
                        ServerCalls.asyncUnaryCall((request, out) -> handler.question(request)
                                .whenComplete((answer, failure) -> {
                                    if (failure != null) {
                                        out.onError(failure(new IOException(failure)));
                                        return;
                                    }
                                    out.onNext(answer);
                                    out.onCompleted();
                                })))
                .addMethod(BLOCKS, ServerCalls.asyncServerStreamingCall((request, answer) -> {
                    ServerCallStreamObserver<byte[]> out = (ServerCallStreamObserver<byte[]>) answer;
                    // Without a handler of its own, a cancelled call throws out of onNext.
                    out.setOnCancelHandler(() -> LOG.debug("a member does not want the rest of the blocks"));
                    workers.execute(() -> sendBlocks(handler, request, out));
                }))
                .build();
    }

    /** Answers one request. */
    @FunctionalInterface
    private interface Answer {
        byte[] to(byte[] request) throws IOException;
    }

    private static org.apache.ratis.thirdparty.io.grpc.ServerCallHandler<byte[], byte[]> unary(
            Executor workers, Answer answer) {
        return ServerCalls.asyncUnaryCall((request, out) -> workers.execute(() -> {
            byte[] bytes;
            try {
                bytes = answer.to(request);
            } catch (IOException | RuntimeException e) {
                out.onError(failure(e));
                return;
            }
            out.onNext(bytes);
            out.onCompleted();
        }));
    }

    private static StatusRuntimeException failure(Exception e) {
        return (e instanceof MemberRefusedException ? Status.FAILED_PRECONDITION : Status.ABORTED)
                .withDescription(String.valueOf(e.getMessage()))
                .asRuntimeException();
    }

    private static void sendBlocks(Handler handler, byte[] request, ServerCallStreamObserver<byte[]> out) {
        try {
            handler.sendBlocks(number(request), message -> {
                while (!out.isReady()) {
                    if (out.isCancelled()) {
                        throw new IOException("the member that asked for blocks has gone");
                    }
                    LockSupport.parkNanos(FULL_WAIT_NANOS);
                }
                out.onNext(message);
            });
            out.onCompleted();
        } catch (IOException | RuntimeException e) {
            LOG.info("blocks were not sent to their end: {}", e.toString());
            if (!out.isCancelled()) {
                out.onError(failure(e));
            }
        }
    }

    // ---- Asking

    static MemberInfo info(Channel channel, String address, long timeoutMillis) throws IOException {
        return MemberInfo.decode(address, ask(channel, INFO, address, new byte[0], timeoutMillis));
    }

    static void change(Channel channel, String address, MembershipChange change, long timeoutMillis)
            throws IOException {
        ask(channel, CHANGE, address, change.encode(), timeoutMillis);
    }

    static void invite(Channel channel, String address, String member, long timeoutMillis) throws IOException {
        ask(channel, INVITE, address, member.getBytes(UTF_8), timeoutMillis);
    }

    static void dismiss(Channel channel, String address, long timeoutMillis) throws IOException {
        ask(channel, DISMISS, address, new byte[0], timeoutMillis);
    }

    static Agreement.State state(Channel channel, String address, long blocks, long timeoutMillis) throws IOException {
        byte[] answer = ask(channel, STATE, address, number(blocks), timeoutMillis);
        ByteReader in = new ByteReader(address, 0, answer, 0, answer.length);
        return new Agreement.State(Hash.of(in.bytes(Hash.LENGTH)), Hash.of(in.bytes(Hash.LENGTH)));
    }

    static void compare(Channel channel, String address, long blocks, long timeoutMillis) throws IOException {
        ask(channel, COMPARE, address, number(blocks), timeoutMillis);
    }

    static byte[] checkpoint(Channel channel, String address, long height, long timeoutMillis) throws IOException {
        return ask(channel, CHECKPOINT, address, number(height), timeoutMillis);
    }

    static byte[] cosign(Channel channel, String address, byte[] note, long timeoutMillis) throws IOException {
        return ask(channel, COSIGN, address, note, timeoutMillis);
    }

    /** Waits for the connection as well, because the member may be starting. */
    static byte[] erased(Channel channel, String address, byte[] erasure, long timeoutMillis) throws IOException {
        return ask(channel, ERASED, address, erasure, CallOptions.DEFAULT.withWaitForReady(), timeoutMillis);
    }

    private static byte[] number(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    private static long number(byte[] request) throws IOException {
        if (request.length != Long.BYTES) {
            throw new IOException("a request has " + request.length + " bytes, expected " + Long.BYTES);
        }
        return ByteBuffer.wrap(request).getLong();
    }

    private static byte[] ask(
            Channel channel, MethodDescriptor<byte[], byte[]> method, String address, byte[] request, long timeout)
            throws IOException {
        return ask(channel, method, address, request, CallOptions.DEFAULT, timeout);
    }

    private static byte[] ask(
            Channel channel,
            MethodDescriptor<byte[], byte[]> method,
            String address,
            byte[] request,
            CallOptions options,
            long timeout)
            throws IOException {
        try {
            return ClientCalls.blockingUnaryCall(
                    channel, method, options.withDeadlineAfter(timeout, TimeUnit.MILLISECONDS), request);
        } catch (StatusRuntimeException e) {
            throw answered(address, e);
        }
    }

    /** What a member answered, or why it did not. */
    static IOException answered(String address, StatusRuntimeException e) {
        String description = e.getStatus().getDescription();
        return e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION && description != null
                ? new MemberRefusedException(description)
                : new IOException(
                        e.getStatus().getCode() == Status.Code.ABORTED && description != null
                                ? description
                                : address + " does not answer: " + e.getStatus().getCode(),
                        e);
    }

    /** Hands a proposal to the leader. Fails if the connection breaks: then nothing is known. */
    static CompletableFuture<Submitted> propose(Channels channels, String address, byte[] proposal) {
        return channels.line(address, PROPOSE)
                .ask(proposal)
                .thenApply(answer -> Submitted.valueOf(new String(answer, UTF_8)));
    }

    /** Asks where a member is in Raft. The future has no time limit. */
    static CompletableFuture<LogState> logState(Channels channels, String address) {
        return channels.line(address, LOG_STATE).ask(new byte[0]).thenApply(LogState::decode);
    }

    /** Asks the program that runs another member. Fails if there is no answer. */
    static CompletableFuture<byte[]> ask(Channel channel, byte[] question, long timeoutMillis) {

        CompletableFuture<byte[]> future = new CompletableFuture<>();
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS);
        ClientCalls.asyncUnaryCall(channel.newCall(ASK, options), question, new StreamObserver<byte[]>() {
            @Override
            public void onNext(byte[] answer) {
                future.complete(answer);
            }

            @Override
            public void onError(Throwable failure) {
                future.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {
                future.completeExceptionally(new IOException("the member ended the call without an answer"));
            }
        });
        return future;
    }

    static ReadAhead blocks(Channel channel, long fromHeight) {
        return new ReadAhead(channel, BLOCKS, number(fromHeight));
    }
}
