package io.blockdb.raft.rules;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Stands before everything on a member's port. It shows each answer to the {@link Rules} as it leaves, and lets the
 * {@link Faults} hold, lose or break off requests and answers.
 */
final class ReceiverGate implements ServerInterceptor {
    /** The events that methods cause. Heartbeats and the questions that members repeat every second are none. */
    private static final Map<String, String> EVENTS = Map.of(
            "startLeaderElection", "nominate",
            "installSnapshot", "install",
            "Propose", "propose",
            "LogState", "read",
            "Blocks", "blocks",
            "Change", "change",
            "Replace", "replace",
            "Dismiss", "dismiss");

    private final Incarnation owner;

    ReceiverGate(Incarnation owner) {
        this.owner = owner;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        GatedCall<Q, A> gated = new GatedCall<>(call, headers);
        return gated.before(next.startCall(gated, headers));
    }

    /** One direction of a call. What follows a held message waits behind it, and blocks no thread. */
    private static final class Lane {
        private final Context context = Context.current();
        private CompletableFuture<?> tail = Faults.Verdict.PASS.release();

        void run(Runnable step) {
            run(Faults.Verdict.PASS.release(), step);
        }

        void run(CompletableFuture<?> release, Runnable step) {
            synchronized (this) {
                if (!release.isDone() || !tail.isDone()) {
                    tail = CompletableFuture.allOf(tail, release)
                            .whenCompleteAsync((done, failure) -> context.run(step), Cluster.THREADS);
                    return;
                }
            }
            step.run();
        }
    }

    private final class GatedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final Metadata headers;
        private final Lane in = new Lane();
        private final Lane out = new Lane();
        private final Object sending = new Object();
        private final Map<Long, AppendEntriesRequestProto> unanswered = new ConcurrentHashMap<>();
        private volatile Object lastRequest;
        private volatile Node peer;
        private volatile boolean broken;
        private boolean closed;

        GatedCall(ServerCall<Q, A> call, Metadata headers) {
            super(call);
            this.headers = headers;
        }

        /** The name of a request's event; null if it is none. */
        private String nameOf(Object request) {
            if (request instanceof AppendEntriesRequestProto append) {
                return append.getEntriesCount() > 0 ? "append" : null;
            } else if (request instanceof RequestVoteRequestProto vote) {
                return vote.getPreVote() ? "prevote" : "vote";
            }
            return EVENTS.get(getMethodDescriptor().getBareMethodName());
        }

        /** Passes a request or an answer on, unless a fault strikes. */
        private void pass(Lane lane, Object request, String suffix, String details, Runnable delivery) {
            String name = nameOf(request);
            Faults faults = owner.node.cluster.faults();
            if (broken || !owner.isAlive() || faults.isCut(owner.node, peer, name)) {
                breakOff();
                return;
            }
            Event.Kind kind = request instanceof AppendEntriesRequestProto ? Event.Kind.ENTRIES : Event.Kind.MESSAGE;
            Faults.Verdict verdict = name == null
                    ? Faults.Verdict.PASS
                    : faults.at(kind, name + suffix, owner.node, peer, "with " + peer + describe(request) + details);
            if (verdict.type() == null || verdict.type() == Fault.Type.HOLD) {
                lane.run(verdict.release(), delivery);
            } else if (verdict.type() != Fault.Type.LOSE) {
                breakOff();
            }
        }

        private String describe(Object request) {
            if (request instanceof AppendEntriesRequestProto append) {
                return (headers.containsKey(SenderGate.CALLER) ? ", direct" : "") + ", term " + append.getLeaderTerm()
                        + ", " + append.getEntriesCount() + " entries from " + Entry.of(append.getEntries(0));
            }
            return request instanceof RequestVoteRequestProto vote
                    ? ", term " + vote.getCandidateTerm() + ", last " + Entry.of(vote.getCandidateLastEntry())
                    : "";
        }

        private void breakOff() {
            synchronized (sending) {
                broken = true;
                closeNow(Status.UNAVAILABLE.withDescription("the test breaks off this call"), new Metadata());
            }
        }

        private void closeNow(Status status, Metadata trailers) {
            synchronized (sending) {
                if (!closed) {
                    closed = true;
                    super.close(status, trailers);
                }
            }
        }

        private void whileOpen(Runnable step) {
            synchronized (sending) {
                if (!closed) {
                    step.run();
                }
            }
        }

        @Override
        public void sendHeaders(Metadata answerHeaders) {
            whileOpen(() -> super.sendHeaders(answerHeaders));
        }

        @Override
        public void sendMessage(A answer) {
            Object request = lastRequest;
            String details = "";
            if (answer instanceof AppendEntriesReplyProto reply) {
                request = reply.getIsHearbeat()
                        ? null
                        : unanswered.remove(reply.getServerReply().getCallId());
                details = ": " + reply.getResult();
                if (request instanceof AppendEntriesRequestProto append
                        && reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS
                        && owner.isAlive()) {
                    owner.rules().confirmed(owner.node, append);
                }
            } else if (answer instanceof RequestVoteReplyProto reply
                    && request instanceof RequestVoteRequestProto vote) {
                details = reply.getServerReply().getSuccess() ? ": granted" : ": refused";
                if (reply.getServerReply().getSuccess() && !vote.getPreVote() && owner.isAlive()) {
                    owner.rules()
                            .voted(
                                    owner.node,
                                    vote.getServerRequest().getReplyId().toStringUtf8(),
                                    vote);
                }
            }
            pass(out, request, "-answer", details, () -> whileOpen(() -> super.sendMessage(answer)));
        }

        @Override
        public void close(Status status, Metadata trailers) {
            out.run(() -> closeNow(status, trailers));
        }

        @Override
        public boolean isCancelled() {
            return broken || super.isCancelled();
        }

        ServerCall.Listener<Q> before(ServerCall.Listener<Q> member) {
            return new ServerCall.Listener<>() {
                @Override
                public void onMessage(Q request) {
                    peer = Node.named(SenderGate.senderOf(request, headers));
                    lastRequest = request;
                    pass(in, request, "", "", () -> {
                        if (request instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
                            owner.node.onAppendCall(GatedCall.this::breakOff);
                            unanswered.put(append.getServerRequest().getCallId(), append);
                            owner.rules().received(owner.node, append);
                        }
                        member.onMessage(request);
                    });
                }

                @Override
                public void onHalfClose() {
                    if (!broken) {
                        in.run(member::onHalfClose);
                    }
                }

                @Override
                public void onCancel() {
                    in.run(member::onCancel);
                }

                @Override
                public void onComplete() {
                    in.run(broken ? member::onCancel : member::onComplete);
                }

                @Override
                public void onReady() {
                    in.run(member::onReady);
                }
            };
        }
    }
}
