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
 * The gRPC service for all calls between members other than Raft's own, with its server definition and its client
 * methods. Requests and responses are plain bytes. The service shares the port of Ratis, so a cluster needs only one
 * port, one set of certificates and one access rule.
 */
public final class MemberService {

    private static final Logger LOG = LoggerFactory.getLogger(MemberService.class);
    private static final long BACKPRESSURE_POLL_NANOS = 1_000_000;

    /**
     * How many bytes of blocks may be buffered for sending. With gRPC's default of 32 KB, each block would be read only
     * after the previous one was sent.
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
    private static final MethodDescriptor<byte[], byte[]> YIELD = Rpc.method(Rpc.MEMBER, "Yield", MethodType.UNARY);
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

    // ---- Server side

    /** The server side of the service, which one replica implements. */
    public interface Handler {
        MemberInfo info() throws IOException;

        /**
         * Returns this leader's status, after a quorum has confirmed its leadership. The configuration in the status is
         * committed. Throws on any other member.
         */
        MemberInfo confirm() throws IOException;

        /** Processes another server's generation report, and returns this server's report. */
        GenerationReport meet(GenerationReport other);

        /** Returns the last Raft entry that this member has applied. The index is -1 before the first entry. */
        AppliedPoint applied();

        /**
         * Returns this member's write backpressure, from 0 (its background tasks keep up) to 1 (they are at their
         * limit).
         */
        double pressure();

        /** Returns whether this member compresses its ledger. */
        boolean isPacking();

        /** Returns the IDs of the active signing keys whose private key this member has, excluding compromised keys. */
        List<String> keys() throws IOException;

        /**
         * Stores the caller's pending recording gaps, which are not yet in the ledger, and returns those pending on
         * this member.
         */
        List<Break> breaks(List<Break> waiting) throws IOException;

        /**
         * Submits a proposal to Raft, if this member is the leader.
         *
         * @param caller the Raft peer ID of the member that waits for the commit; empty if it is unknown
         */
        CompletableFuture<SubmitOutcome> propose(String caller, byte[] proposal);

        /**
         * Returns this member's term and log indexes. A leader also announces its commit index promptly to
         * {@code reader}.
         *
         * @param reader the Raft peer ID of the member whose read waits for that index; empty if it is unknown, and
         *     null if no read is waiting
         */
        LogState logState(@Nullable String reader);

        /** Adds or removes a member, if this member is the leader. Returns when the change is committed. */
        void change(MembershipChange change) throws IOException;

        /**
         * Adds a server in place of the member with the same node ID, if this member is the leader. Returns false,
         * without adding the server, if the replaced member has been removed.
         */
        boolean replace(MembershipChange change) throws IOException;

        /** Transfers leadership to a follower, or to any if {@code nodeId} is null. Throws except on the leader. */
        void yieldLeadership(@Nullable String nodeId) throws IOException;

        /** Invites this server to join the cluster of the member at {@code raftAddress}. Returns immediately. */
        void invite(String raftAddress) throws IOException;

        /** Makes this replica leave its Raft group, which has removed it. */
        void onRemoved() throws IOException;

        /** Returns the last block hash and the Merkle root of this member's first {@code blocks} blocks. */
        LedgerHashes state(long blocks) throws IOException;

        /** Makes this member compare its ledger with those of all other members. Returns immediately. */
        void compare();

        /** Returns a checkpoint that this member has signed, and that covers the block at {@code height}. */
        byte[] checkpoint(long height) throws IOException;

        /**
         * Returns this member's signed checkpoint for the same blocks as {@code note}, which is another member's signed
         * checkpoint.
         */
        byte[] cosign(byte[] note) throws IOException;

        /**
         * Returns this member's signed checkpoint for the blocks and root that the caller reports, before the caller
         * has signed them. The report counts towards the majority that must have that root.
         */
        byte[] sign(RootReport caller) throws IOException;

        /** Returns this member's progress with an erasure, in the encoding of {@code ErasureTracker}. */
        byte[] erased(byte[] erasure) throws IOException;

        /** Handles an application-level request from another member. */
        CompletableFuture<byte[]> question(byte[] question);

        /** Sends the blocks from {@code fromHeight} on, followed by the Raft log position that they reach. */
        void sendBlocks(long fromHeight, BlockSink sink) throws IOException;
    }

    /**
     * The hashes that identify a prefix of a ledger.
     *
     * @param lastHash the hash of the prefix's last block
     * @param root the Merkle root of all its blocks
     */
    public record LedgerHashes(Hash lastHash, Hash root) {}

    /** The immediate result of submitting a proposal to the leader. */
    public enum SubmitOutcome {
        /** The proposal was not appended to the Raft log, and never will be. */
        NOT_APPENDED,

        /** The proposal may be in the Raft log. The proposer learns the outcome by applying the log. */
        UNKNOWN,
        /** The proposal was not appended, because the leader's disk is nearly full. */
        DISK_FULL
    }

    /** Receives the messages of a block transfer in order, and blocks while the remote receiver is behind. */
    @FunctionalInterface
    public interface BlockSink {
        void send(byte[] message) throws IOException;
    }

    /**
     * Builds the gRPC service definition that dispatches calls to a handler.
     *
     * @param workers runs the calls that may block
     */
    @SuppressWarnings("FutureReturnValueIgnored") // If a response cannot be sent, the caller is gone.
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
                                response -> Arrays.equals(response, UNKNOWN)))
                .addMethod(
                        LOG_STATE,
                        PipelinedStream.answering(
                                (caller, request) -> CompletableFuture.completedFuture(
                                        handler.logState(caller).encode()),
                                response -> false))
                .addMethod(
                        LOG_END,
                        unary(workers, request -> handler.logState(null).encode()))
                .addMethod(YIELD, unary(workers, request -> {
                    handler.yieldLeadership(request.length == 0 ? null : new String(request, UTF_8));
                    return NOTHING;
                }))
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
                                .whenComplete((response, failure) -> {
                                    if (failure != null) {
                                        out.onError(Rpc.failure(new IOException(failure)));
                                        return;
                                    }
                                    out.onNext(response);
                                    out.onCompleted();
                                })))
                .addMethod(BLOCKS, ServerCalls.asyncServerStreamingCall((request, response) -> {
                    ServerCallStreamObserver<byte[]> out = (ServerCallStreamObserver<byte[]>) response;
                    // Without a cancel handler, onNext would throw once the call is cancelled.
                    out.setOnCancelHandler(() -> LOG.debug("a member does not want the rest of the blocks"));
                    out.setOnReadyThreshold(SEND_AHEAD_BYTES);
                    workers.execute(() -> sendBlocks(handler, request, out));
                }))
                .build();
    }

    /** Computes the response to one unary request. */
    @FunctionalInterface
    private interface UnaryHandler {
        byte[] to(byte[] request) throws IOException;
    }

    private static org.apache.ratis.thirdparty.io.grpc.ServerCallHandler<byte[], byte[]> unary(
            Executor workers, UnaryHandler response) {
        return ServerCalls.asyncUnaryCall((request, out) -> workers.execute(() -> {
            byte[] bytes;
            try {
                bytes = response.to(request);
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
                    LockSupport.parkNanos(BACKPRESSURE_POLL_NANOS);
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

    // ---- Client side

    public static MemberInfo info(Channel server, long timeoutMillis) throws IOException {
        return MemberInfo.decode(server.authority(), call(server, INFO, NOTHING, timeoutMillis));
    }

    /**
     * Requests a replica's status. Returns null if the server responds that it has no replica of the channel's shard.
     */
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

    /**
     * Requests a leader's status, after a quorum has confirmed its leadership. A leader of an older release lacks this
     * call, so its unconfirmed status is returned instead.
     */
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

    /** Exchanges generation reports with a server. The future fails if the server's release lacks this call. */
    public static CompletableFuture<GenerationReport> meet(Channel server, GenerationReport own, long timeoutMillis) {
        return callAsync(server, MEET, own.encode(), timeoutMillis).thenApply(response -> {
            try {
                return GenerationReport.decode(server.authority(), response);
            } catch (CorruptionException e) {
                throw new CompletionException(e);
            }
        });
    }

    /**
     * Requests the last Raft entry that a member has applied. The future fails if the member's release lacks this call.
     */
    public static CompletableFuture<AppliedPoint> applied(Channel member, long timeoutMillis) {
        return callAsync(member, APPLIED, NOTHING, timeoutMillis).thenApply(AppliedPoint::decode);
    }

    /**
     * Requests a member's write backpressure, from 0 to 1. The future fails if the member's release lacks this call.
     */
    public static CompletableFuture<Double> pressure(Channel member, long timeoutMillis) {
        return callAsync(member, PRESSURE, NOTHING, timeoutMillis)
                .thenApply(response -> ByteBuffer.wrap(response).getDouble());
    }

    /** Returns whether a member compresses its ledger, or false if its release lacks this call. */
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

    /** Returns a member's pending recording gaps, or null if its release lacks this call. */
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

    /**
     * Sends pending recording gaps to the members in parallel. Returns once each call has succeeded, failed or timed
     * out.
     */
    public static void share(MemberChannels channels, List<RaftPeer> members, List<Break> waiting) {
        members.stream()
                .map(member -> callAsync(
                                channels.to(member), BREAKS, BreaksFile.encode(waiting), MemberCalls.ANSWER_MILLIS)
                        .exceptionally(failure -> NOTHING))
                .toList()
                .forEach(CompletableFuture::join);
    }

    public static void change(Channel leader, MembershipChange change, long timeoutMillis) throws IOException {
        call(leader, CHANGE, change.encode(), timeoutMillis);
    }

    /**
     * Asks the leader to add a server in place of the member with the same node ID. Returns false if that member has
     * been removed. A leader of an older release adds the server in any case.
     */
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

    /**
     * Asks the leader to transfer leadership to a follower, or to any if {@code nodeId} is null. Returns false if its
     * release lacks this call.
     */
    public static boolean yieldLeadership(Channel leader, @Nullable String nodeId, long timeoutMillis)
            throws IOException {
        try {
            call(leader, YIELD, nodeId == null ? NOTHING : nodeId.getBytes(UTF_8), timeoutMillis);
            return true;
        } catch (IOException e) {
            if (Status.fromThrowable(e).getCode() != Status.Code.UNIMPLEMENTED) {
                throw e;
            }
            return false;
        }
    }

    public static void invite(Channel server, String memberAddress, long timeoutMillis) throws IOException {
        call(server, INVITE, memberAddress.getBytes(UTF_8), timeoutMillis);
    }

    public static void notifyRemoved(Channel server, long timeoutMillis) throws IOException {
        call(server, DISMISS, NOTHING, timeoutMillis);
    }

    public static CompletableFuture<LedgerHashes> state(Channel member, long blocks, long timeoutMillis) {
        return callAsync(member, STATE, number(blocks), timeoutMillis)
                .thenApply(response -> new LedgerHashes(
                        Hash.of(response, 0, Hash.LENGTH), Hash.of(response, Hash.LENGTH, Hash.LENGTH)));
    }

    /**
     * Asks a member to compare its ledger with those of the others, without waiting for a response. An older release
     * compares only the first {@code blocks} blocks.
     */
    public static void compare(Channel member, long blocks, long timeoutMillis) {
        CompletableFuture<?> unused = callAsync(member, COMPARE, number(blocks), timeoutMillis);
    }

    public static CompletableFuture<Checkpoint> checkpoint(Channel member, long height, long timeoutMillis) {
        return callAsync(member, CHECKPOINT, number(height), timeoutMillis).thenApply(note -> parsed(member, note));
    }

    public static CompletableFuture<Checkpoint> cosign(Channel member, byte[] note, long timeoutMillis) {
        return callAsync(member, COSIGN, note, timeoutMillis).thenApply(signed -> parsed(member, signed));
    }

    /**
     * Asks a member to sign a checkpoint for the reported blocks and root. The future fails if the member's release
     * lacks this call.
     */
    public static CompletableFuture<Checkpoint> sign(Channel member, RootReport own, long timeoutMillis) {
        return callAsync(member, SIGN, own.encode(), timeoutMillis).thenApply(signed -> parsed(member, signed));
    }

    private static Checkpoint parsed(Channel member, byte[] note) {
        try {
            return Checkpoint.parse(note);
        } catch (MalformedException e) {
            throw new CompletionException(
                    new IOException(member.authority() + " sent no checkpoint: " + e.getMessage(), e));
        }
    }

    /**
     * Requests a member's progress with an erasure. Also waits for the connection, because the member may be starting.
     */
    public static byte[] erased(Channel member, byte[] erasure, long timeoutMillis) throws IOException {
        return call(member, ERASED, erasure, within(timeoutMillis).withWaitForReady());
    }

    /**
     * Sends a proposal to the leader. If the connection breaks, the future fails, and the proposal's outcome is
     * unknown.
     */
    public static CompletableFuture<SubmitOutcome> propose(MemberChannels channels, RaftPeer leader, byte[] proposal) {
        return channels.stream(leader, PROPOSE)
                .send(proposal)
                .thenApply(response -> SubmitOutcome.valueOf(new String(response, UTF_8)));
    }

    /** Requests a member's term and log indexes over a pipelined stream. The future has no timeout. */
    public static CompletableFuture<LogState> logState(MemberChannels channels, RaftPeer member) {
        return channels.stream(member, LOG_STATE).send(NOTHING).thenApply(LogState::decode);
    }

    /**
     * Requests a member's term and log indexes in a unary call with a timeout, for {@code ReplicationProgress}. The
     * future fails if the member's release lacks this call.
     */
    public static CompletableFuture<LogState> logEnd(Channel member, long timeoutMillis) {
        return callAsync(member, LOG_END, NOTHING, timeoutMillis).thenApply(LogState::decode);
    }

    /** Sends an application-level request to another member. The future fails if no response arrives in time. */
    public static CompletableFuture<byte[]> ask(Channel member, byte[] question, long timeoutMillis) {
        return callAsync(member, ASK, question, timeoutMillis);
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

    /** Starts a unary call without blocking. On any error, the future fails with an {@link IOException}. */
    private static CompletableFuture<byte[]> callAsync(
            Channel server, MethodDescriptor<byte[], byte[]> method, byte[] request, long millis) {
        CompletableFuture<byte[]> future = new CompletableFuture<>();
        StreamObserver<byte[]> observer = new StreamObserver<>() {
            @Override
            public void onNext(byte[] response) {
                future.complete(response);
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
        // Use the root context. Otherwise this call would be cancelled together with the call that this thread is
        // handling.
        Context.ROOT.run(() -> ClientCalls.asyncUnaryCall(server.newCall(method, within(millis)), request, observer));
        return future;
    }
}
