package io.blockdb.raft.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.PipelinedStream;
import io.blockdb.raft.calls.PrefetchedResponses;
import io.blockdb.raft.calls.Rpc;
import io.blockdb.raft.calls.ShardHeader;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.recovery.GenerationReport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.MethodType;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What members ask each other besides Raft itself. Requests and answers are plain bytes; the service runs on the port
 * of Ratis, so a cluster needs one port, one set of certificates and one rule of access.
 */
public final class MemberService {

    private static final Logger LOG = LoggerFactory.getLogger(MemberService.class);
    private static final long FULL_WAIT_NANOS = 1_000_000;

    /**
     * Blocks that may wait for the connection. With gRPC's 32 KB, the next block is read only after the last one has
     * left.
     */
    private static final int SEND_AHEAD_BYTES = 4 << 20;

    private static final byte[] NOTHING = {};
    private static final byte[] UNKNOWN = SubmitOutcome.UNKNOWN.name().getBytes(UTF_8);

    private static final MethodDescriptor<byte[], byte[]> INFO = Rpc.method(Rpc.MEMBER, Rpc.INFO, MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> PROPOSE =
            Rpc.method(Rpc.MEMBER, "Propose", MethodType.BIDI_STREAMING);
    private static final MethodDescriptor<byte[], byte[]> LOG_STATE =
            Rpc.method(Rpc.MEMBER, "LogState", MethodType.BIDI_STREAMING);
    private static final MethodDescriptor<byte[], byte[]> CHANGE = Rpc.method(Rpc.MEMBER, "Change", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> REPLACE = Rpc.method(Rpc.MEMBER, "Replace", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> INVITE = Rpc.method(Rpc.MEMBER, "Invite", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> DISMISS = Rpc.method(Rpc.MEMBER, "Dismiss", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> STATE = Rpc.method(Rpc.MEMBER, "State", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> COMPARE = Rpc.method(Rpc.MEMBER, "Compare", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> CHECKPOINT =
            Rpc.method(Rpc.MEMBER, "Checkpoint", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> COSIGN = Rpc.method(Rpc.MEMBER, "Cosign", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> SIGN = Rpc.method(Rpc.MEMBER, "Sign", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> ERASED = Rpc.method(Rpc.MEMBER, "Erased", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> CONFIRM = Rpc.method(Rpc.MEMBER, "Confirm", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> LOG_END = Rpc.method(Rpc.MEMBER, "LogEnd", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> KEYS = Rpc.method(Rpc.MEMBER, "Keys", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> BREAKS = Rpc.method(Rpc.MEMBER, "Breaks", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> MEET = Rpc.method(Rpc.MEMBER, "Meet", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> APPLIED = Rpc.method(Rpc.MEMBER, "Applied", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> PRESSURE =
            Rpc.method(Rpc.MEMBER, "Pressure", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> PACKING = Rpc.method(Rpc.MEMBER, "Packing", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> ASK = Rpc.method(Rpc.MEMBER, "Ask", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> BLOCKS =
            Rpc.method(Rpc.MEMBER, "Blocks", MethodType.SERVER_STREAMING);

    private MemberService() {}

    // ---- Answering

    /** Answers the other members. */
    public interface Handler {
        MemberInfo info() throws IOException;

        /**
         * As {@link #info}, from a leader that a majority has just confirmed, and whose list of members is committed.
         */
        MemberInfo confirm() throws IOException;

        /** As {@code GenerationMonitor.meet}. */
        GenerationReport meet(GenerationReport other);

        /** How far this member has applied the log; the index is -1 before the first entry. */
        AppliedPoint applied();

        /** As {@code WriteThrottle.pressure}. */
        double pressure();

        /** Whether this member compresses its ledger. */
        boolean isPacking();

        /** As {@code MemberKeys.held}. */
        List<String> keys() throws IOException;

        /** Stores the breaks that wait on another member, and returns those that wait here. */
        List<Break> breaks(List<Break> waiting) throws IOException;

        /**
         * Submits a proposal to Raft, if this member leads.
         *
         * @param caller the id in Raft of the member that waits for the commit; empty if it is not known
         */
        CompletableFuture<SubmitOutcome> propose(String caller, byte[] proposal);

        /** @param reader as the caller of {@link #propose}; null if no client waits for a commit */
        LogState logState(@Nullable String reader);

        /** Adds or removes a member, if this member leads; returns when the change is committed. */
        void change(MembershipChange change) throws IOException;

        /**
         * As {@link #change}, for a server that replaces the member of its name. Returns false if that member was
         * removed.
         */
        boolean replace(MembershipChange change) throws IOException;

        /** Has this server join the cluster of the member with a Raft address; returns at once. */
        void invite(String raftAddress) throws IOException;

        /** Has this server leave the cluster, which has removed it. */
        void onRemoved() throws IOException;

        /** This member's ledger after its first blocks. */
        LedgerHashes state(long blocks) throws IOException;

        /** Has this member compare its ledger with those of all others; returns at once. */
        void compare();

        /** A checkpoint that this member has signed and that covers the block of a height. */
        byte[] checkpoint(long height) throws IOException;

        /** This member's checkpoint of the blocks that another member has signed. */
        byte[] cosign(byte[] note) throws IOException;

        /**
         * As {@link #cosign}, before the caller has signed. Its report counts for the majority that must have the root.
         */
        byte[] sign(RootReport caller) throws IOException;

        /** How far this member has carried out an erasure; see {@code ErasureTracker}. */
        byte[] erased(byte[] erasure) throws IOException;

        /** Answers a question of the program that runs the other member. */
        CompletableFuture<byte[]> question(byte[] question);

        /** Sends blocks from a height on, and at last the point that they reach. */
        void sendBlocks(long fromHeight, BlockSink sink) throws IOException;
    }

    /**
     * A ledger up to a block.
     *
     * @param lastHash hash of that block
     * @param root root of the tree of all blocks up to it
     */
    public record LedgerHashes(Hash lastHash, Hash root) {}

    /** What is known of a proposal that was submitted. */
    public enum SubmitOutcome {
        /** It was not appended to the log, and never will be. */
        NOT_APPENDED,

        /** It may be in the log. The proposer learns its outcome when it applies the log. */
        UNKNOWN,
        /** It was not appended, because the leader's disk is nearly full. */
        DISK_FULL
    }

    /** Takes one message after the other; waits while the receiver is slower. */
    @FunctionalInterface
    public interface BlockSink {
        void send(byte[] message) throws IOException;
    }

    /** @param workers runs what may take long */
    @SuppressWarnings("FutureReturnValueIgnored") // If an answer cannot be sent, the member that asked is gone.
    public static ServerServiceDefinition define(Handler handler, Executor workers) {
        return ServerServiceDefinition.builder(Rpc.MEMBER)
                .addMethod(INFO, unary(workers, request -> handler.info().encode()))
                .addMethod(CONFIRM, unary(workers, request -> handler.confirm().encode()))
                .addMethod(
                        KEYS,
                        unary(
                                workers,
                                request -> String.join(" ", handler.keys()).getBytes(UTF_8)))
                .addMethod(
                        PROPOSE,
                        PipelinedStream.answering(
                                (caller, request) -> handler.propose(caller, request)
                                        .handle((outcome, failure) ->
                                                failure == null ? outcome.name().getBytes(UTF_8) : UNKNOWN),
                                answer -> Arrays.equals(answer, UNKNOWN)))
                .addMethod(
                        LOG_STATE,
                        PipelinedStream.answering(
                                (caller, request) -> CompletableFuture.completedFuture(
                                        handler.logState(caller).encode()),
                                answer -> false))
                .addMethod(
                        LOG_END,
                        unary(workers, request -> handler.logState(null).encode()))
                .addMethod(CHANGE, unary(workers, request -> {
                    handler.change(MembershipChange.decode(request));
                    return NOTHING;
                }))
                .addMethod(
                        REPLACE,
                        unary(workers, request -> number(handler.replace(MembershipChange.decode(request)) ? 1 : 0)))
                .addMethod(INVITE, unary(workers, request -> {
                    handler.invite(new String(request, UTF_8));
                    return NOTHING;
                }))
                .addMethod(DISMISS, unary(workers, request -> {
                    handler.onRemoved();
                    return NOTHING;
                }))
                .addMethod(STATE, unary(workers, request -> {
                    LedgerHashes state = handler.state(number(request));
                    return new ByteWriter(2 * Hash.LENGTH)
                            .bytes(state.lastHash().toBytes())
                            .bytes(state.root().toBytes())
                            .toBytes();
                }))
                .addMethod(COMPARE, unary(workers, request -> {
                    handler.compare();
                    return NOTHING;
                }))
                .addMethod(CHECKPOINT, unary(workers, request -> handler.checkpoint(number(request))))
                .addMethod(
                        MEET,
                        unary(
                                workers,
                                request -> handler.meet(GenerationReport.decode("a member", request))
                                        .encode()))
                .addMethod(APPLIED, unary(workers, request -> handler.applied().encode()))
                .addMethod(PRESSURE, unary(workers, request -> number(Double.doubleToLongBits(handler.pressure()))))
                .addMethod(
                        BREAKS,
                        unary(workers, request -> BreaksFile.encode(handler.breaks(BreaksFile.decode(request)))))
                .addMethod(PACKING, unary(workers, request -> number(handler.isPacking() ? 1 : 0)))
                .addMethod(COSIGN, unary(workers, handler::cosign))
                .addMethod(SIGN, unary(workers, request -> handler.sign(RootReport.decode(request))))
                .addMethod(ERASED, unary(workers, handler::erased))
                .addMethod(
                        ASK,
                        ServerCalls.asyncUnaryCall((request, out) -> handler.question(request)
                                .whenComplete((answer, failure) -> {
                                    if (failure != null) {
                                        out.onError(Rpc.failure(new IOException(failure)));
                                        return;
                                    }
                                    out.onNext(answer);
                                    out.onCompleted();
                                })))
                .addMethod(BLOCKS, ServerCalls.asyncServerStreamingCall((request, answer) -> {
                    ServerCallStreamObserver<byte[]> out = (ServerCallStreamObserver<byte[]>) answer;
                    // Without a handler of its own, a cancelled call throws out of onNext.
                    out.setOnCancelHandler(() -> LOG.debug("a member does not want the rest of the blocks"));
                    out.setOnReadyThreshold(SEND_AHEAD_BYTES);
                    workers.execute(() -> sendBlocks(handler, request, out));
                }))
                .build();
    }

    /** Answers one request. */
    @FunctionalInterface
    private interface UnaryHandler {
        byte[] to(byte[] request) throws IOException;
    }

    private static org.apache.ratis.thirdparty.io.grpc.ServerCallHandler<byte[], byte[]> unary(
            Executor workers, UnaryHandler answer) {
        return ServerCalls.asyncUnaryCall((request, out) -> workers.execute(() -> {
            byte[] bytes;
            try {
                bytes = answer.to(request);
            } catch (IOException | RuntimeException e) {
                out.onError(Rpc.failure(e));
                return;
            }
            out.onNext(bytes);
            out.onCompleted();
        }));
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
                out.onError(Rpc.failure(e));
            }
        }
    }

    // ---- Asking

    public static MemberInfo info(Channel server, long timeoutMillis) throws IOException {
        return MemberInfo.decode(server.authority(), call(server, INFO, NOTHING, timeoutMillis));
    }

    /** As {@link #info}; null if the server answers that it has no replica of the shard. */
    public static @Nullable MemberInfo infoIfHeld(Channel server, long timeoutMillis) throws IOException {
        try {
            return info(server, timeoutMillis);
        } catch (IOException e) {
            if (ShardHeader.isNotHeld(e)) {
                return null;
            }
            throw e;
        }
    }

    /** As {@link Handler#confirm}. A leader of an older release can only say what it believes. */
    public static MemberInfo confirm(Channel leader, long timeoutMillis) throws IOException {
        try {
            return MemberInfo.decode(leader.authority(), call(leader, CONFIRM, NOTHING, timeoutMillis));
        } catch (IOException e) {
            MemberInfo info =
                    Status.fromThrowable(e).getCode() == Status.Code.UNIMPLEMENTED ? info(leader, timeoutMillis) : null;
            if (info == null || !info.leads()) {
                throw e;
            }
            return info;
        }
    }

    /** An older release does not answer. */
    public static CompletableFuture<GenerationReport> meet(Channel server, GenerationReport own, long timeoutMillis) {
        return start(server, MEET, own.encode(), timeoutMillis).thenApply(answer -> {
            try {
                return GenerationReport.decode(server.authority(), answer);
            } catch (CorruptionException e) {
                throw new CompletionException(e);
            }
        });
    }

    /** An older release does not answer. */
    public static CompletableFuture<AppliedPoint> applied(Channel member, long timeoutMillis) {
        return start(member, APPLIED, NOTHING, timeoutMillis).thenApply(AppliedPoint::decode);
    }

    /** An older release does not answer. */
    public static CompletableFuture<Double> pressure(Channel member, long timeoutMillis) {
        return start(member, PRESSURE, NOTHING, timeoutMillis)
                .thenApply(answer -> ByteBuffer.wrap(answer).getDouble());
    }

    /** As {@link Handler#isPacking}; false if the member runs an older release, which does not have this call. */
    public static boolean isPacking(Channel member, long timeoutMillis) throws IOException {
        try {
            return number(call(member, PACKING, NOTHING, timeoutMillis)) != 0;
        } catch (IOException e) {
            if (Status.fromThrowable(e).getCode() != Status.Code.UNIMPLEMENTED) {
                throw e;
            }
            return false;
        }
    }

    public static List<String> keys(Channel member, long timeoutMillis) throws IOException {
        return List.of(new String(call(member, KEYS, NOTHING, timeoutMillis), UTF_8).split(" ", -1));
    }

    /** The breaks that wait on a member; null if it runs an older release. */
    public static @Nullable List<Break> breaks(Channel member, long timeoutMillis) throws IOException {
        try {
            return BreaksFile.decode(call(member, BREAKS, NOTHING, timeoutMillis));
        } catch (IOException e) {
            if (Status.fromThrowable(e).getCode() != Status.Code.UNIMPLEMENTED) {
                throw e;
            }
            return null;
        }
    }

    /** Hands waiting breaks to some members. Returns once each has stored them, has refused, or has taken too long. */
    public static void share(MemberChannels channels, List<RaftPeer> members, List<Break> waiting) {
        members.stream()
                .map(member -> start(channels.to(member), BREAKS, BreaksFile.encode(waiting), MemberCalls.ANSWER_MILLIS)
                        .exceptionally(failure -> NOTHING))
                .toList()
                .forEach(CompletableFuture::join);
    }

    public static void change(Channel leader, MembershipChange change, long timeoutMillis) throws IOException {
        call(leader, CHANGE, change.encode(), timeoutMillis);
    }

    /** As {@link Handler#replace}. A leader of an older release adds the server in any case. */
    public static boolean replace(Channel leader, MembershipChange change, long timeoutMillis) throws IOException {
        try {
            return number(call(leader, REPLACE, change.encode(), timeoutMillis)) != 0;
        } catch (IOException e) {
            if (Status.fromThrowable(e).getCode() != Status.Code.UNIMPLEMENTED) {
                throw e;
            }
            change(leader, change, timeoutMillis);
            return true;
        }
    }

    public static void invite(Channel server, String memberAddress, long timeoutMillis) throws IOException {
        call(server, INVITE, memberAddress.getBytes(UTF_8), timeoutMillis);
    }

    public static void notifyRemoved(Channel server, long timeoutMillis) throws IOException {
        call(server, DISMISS, NOTHING, timeoutMillis);
    }

    public static CompletableFuture<LedgerHashes> state(Channel member, long blocks, long timeoutMillis) {
        return start(member, STATE, number(blocks), timeoutMillis)
                .thenApply(answer ->
                        new LedgerHashes(Hash.of(answer, 0, Hash.LENGTH), Hash.of(answer, Hash.LENGTH, Hash.LENGTH)));
    }

    /** Returns at once. An older release compares the first blocks only. */
    public static void compare(Channel member, long blocks, long timeoutMillis) {
        CompletableFuture<?> unused = start(member, COMPARE, number(blocks), timeoutMillis);
    }

    public static CompletableFuture<Checkpoint> checkpoint(Channel member, long height, long timeoutMillis) {
        return start(member, CHECKPOINT, number(height), timeoutMillis).thenApply(note -> parsed(member, note));
    }

    public static CompletableFuture<Checkpoint> cosign(Channel member, byte[] note, long timeoutMillis) {
        return start(member, COSIGN, note, timeoutMillis).thenApply(signed -> parsed(member, signed));
    }

    /** An older release does not answer. */
    public static CompletableFuture<Checkpoint> sign(Channel member, RootReport own, long timeoutMillis) {
        return start(member, SIGN, own.encode(), timeoutMillis).thenApply(signed -> parsed(member, signed));
    }

    private static Checkpoint parsed(Channel member, byte[] note) {
        try {
            return Checkpoint.parse(note);
        } catch (MalformedException e) {
            throw new CompletionException(
                    new IOException(member.authority() + " sent no checkpoint: " + e.getMessage(), e));
        }
    }

    /** Waits for the connection as well, because the member may be starting. */
    public static byte[] erased(Channel member, byte[] erasure, long timeoutMillis) throws IOException {
        return call(member, ERASED, erasure, within(timeoutMillis).withWaitForReady());
    }

    /** Hands a proposal to the leader. Fails if the connection breaks: then nothing is known. */
    public static CompletableFuture<SubmitOutcome> propose(MemberChannels channels, RaftPeer leader, byte[] proposal) {
        return channels.stream(leader, PROPOSE)
                .send(proposal)
                .thenApply(answer -> SubmitOutcome.valueOf(new String(answer, UTF_8)));
    }

    /** Asks where a member is in Raft. The future has no time limit. */
    public static CompletableFuture<LogState> logState(MemberChannels channels, RaftPeer member) {
        return channels.stream(member, LOG_STATE).send(NOTHING).thenApply(LogState::decode);
    }

    /** As {@link #logState}, for {@code ReplicationProgress}. An older release does not answer. */
    public static CompletableFuture<LogState> logEnd(Channel member, long timeoutMillis) {
        return start(member, LOG_END, NOTHING, timeoutMillis).thenApply(LogState::decode);
    }

    /** Asks the program that runs another member. Fails if there is no answer. */
    public static CompletableFuture<byte[]> ask(Channel member, byte[] question, long timeoutMillis) {
        return start(member, ASK, question, timeoutMillis);
    }

    public static PrefetchedResponses blocks(Channel server, long fromHeight) {
        return new PrefetchedResponses(server, BLOCKS, number(fromHeight));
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

    private static CallOptions within(long millis) {
        return CallOptions.DEFAULT.withDeadlineAfter(millis, TimeUnit.MILLISECONDS);
    }

    private static byte[] call(Channel server, MethodDescriptor<byte[], byte[]> method, byte[] request, long millis)
            throws IOException {
        return call(server, method, request, within(millis));
    }

    private static byte[] call(
            Channel server, MethodDescriptor<byte[], byte[]> method, byte[] request, CallOptions options)
            throws IOException {
        try {
            return ClientCalls.blockingUnaryCall(server, method, options, request);
        } catch (StatusRuntimeException e) {
            throw Rpc.answered(server, e);
        }
    }

    /** As {@link #call}, and returns at once. The future fails with an {@link IOException}. */
    private static CompletableFuture<byte[]> start(
            Channel server, MethodDescriptor<byte[], byte[]> method, byte[] request, long millis) {
        CompletableFuture<byte[]> future = new CompletableFuture<>();
        StreamObserver<byte[]> observer = new StreamObserver<>() {
            @Override
            public void onNext(byte[] answer) {
                future.complete(answer);
            }

            @Override
            public void onError(Throwable failure) {
                future.completeExceptionally(Rpc.answered(server, failure));
            }

            @Override
            public void onCompleted() {
                future.completeExceptionally(new IOException("the member ended the call without an answer"));
            }
        };
        // A call inherits the context of its thread, and would end with the call that this thread handles.
        Context.ROOT.run(() -> ClientCalls.asyncUnaryCall(server.newCall(method, within(millis)), request, observer));
        return future;
    }
}
