package io.blockdb.server.grpc;

import com.google.protobuf.ByteString;
import io.blockdb.base.TableName;
import io.blockdb.db.Revision;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.Wanted;
import io.blockdb.server.net.ByteProducer;
import io.blockdb.server.net.RequestLimits;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.MemberProofCalls;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.server.proofs.StateRequest;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Task;
import io.blockdb.v1.GetBundleRequest;
import io.blockdb.v1.GetBundleResponse;
import io.blockdb.v1.GetCheckpointsRequest;
import io.blockdb.v1.GetCheckpointsResponse;
import io.blockdb.v1.GetConsistencyProofRequest;
import io.blockdb.v1.GetConsistencyProofResponse;
import io.blockdb.v1.GetReceiptRequest;
import io.blockdb.v1.GetReceiptResponse;
import io.blockdb.v1.GetStateProofRequest;
import io.blockdb.v1.GetStateProofResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The gRPC methods that return receipts, bundles, state proofs, checkpoints and consistency proofs. The proofs are sent
 * in their text formats (see docs/internals/LEDGER.md), and not as protobuf structures.
 */
record ProofMethods(GrpcArguments asked, ProofService proofs, RequestLimits requests) {
    private static final int SMALL_PROOF_BYTES = 16 << 10;

    List<GrpcMethod> methods() {
        return List.of(
                GrpcMethod.unary(
                        GrpcMethod.named("GetReceipt"),
                        GrpcMethod.Access.READ,
                        GetReceiptRequest.parser(),
                        this::receipt),
                GrpcMethod.unary(
                        GrpcMethod.named("GetBundle"), GrpcMethod.Access.READ, GetBundleRequest.parser(), this::bundle),
                GrpcMethod.unary(
                        GrpcMethod.named("GetStateProof"),
                        GrpcMethod.Access.READ,
                        GetStateProofRequest.parser(),
                        this::state),
                GrpcMethod.unary(
                        GrpcMethod.named("GetCheckpoints"),
                        GrpcMethod.Access.READ,
                        GetCheckpointsRequest.parser(),
                        this::checkpoints),
                GrpcMethod.unary(
                        GrpcMethod.named("GetConsistencyProof"),
                        GrpcMethod.Access.READ,
                        GetConsistencyProofRequest.parser(),
                        this::consistency));
    }

    private CompletableFuture<GetReceiptResponse> receipt(GrpcCall call, GetReceiptRequest request) throws IOException {
        GuardedStore store = call.guard().store();
        long sequence =
                request.hasSequence() ? GrpcArguments.number("sequence", request.getSequence(), 0, Long.MAX_VALUE) : -1;
        Wanted wanted = new Wanted(request.getWitnessed(), request.getStamped());
        ByteString receipt;
        if (request.getKey().isEmpty() && request.hasSequence()) {
            int shard = GrpcArguments.shard(store, request.getLedgerId());
            receipt = withPermit(
                    call,
                    () -> proofs.endorsements()
                                    .of(
                                            proofs.receipt(awaitCurrent(call, shard), sequence, request.getCosigned()),
                                            wanted)::writeJson);
        } else {
            TableName table = GrpcArguments.table(request.getTable());
            byte[] key = asked.key(request.getKey());
            boolean named = !request.getLedgerId().isEmpty();
            int shard = named ? GrpcArguments.shard(store, request.getLedgerId()) : shardOf(store, table, key);
            receipt = receipt(call, awaitCurrent(call, shard), table, key, sequence, request.getCosigned(), wanted);
        }
        return CompletableFuture.completedFuture(
                GetReceiptResponse.newBuilder().setReceiptBytes(receipt).build());
    }

    /** Returns the JSON receipt for an entry that the call has just read. */
    ByteString receipt(GrpcCall call, Revision entry) throws IOException {
        int shard = shardOf(call.guard().store(), entry.table(), entry.key());
        return receipt(
                call,
                new LedgerTarget(call.guard(), shard, false),
                entry.table(),
                entry.key(),
                entry.sequence(),
                false,
                Wanted.NOTHING);
    }

    private static int shardOf(GuardedStore store, TableName table, byte[] key) throws IOException {
        return table.isSystem() ? 0 : store.shardOf(table, key);
    }

    /**
     * Waits until this member's replica of the shard has every acknowledged write, and returns the shard as a target
     * for proofs.
     */
    private LedgerTarget awaitCurrent(GrpcCall call, int shard) throws IOException {
        LedgerTarget target = new LedgerTarget(call.guard(), shard, false);
        proofs.awaitCurrent(target);
        return target;
    }

    private ByteString receipt(
            GrpcCall call,
            LedgerTarget target,
            TableName table,
            byte[] key,
            long sequence,
            boolean cosigned,
            Wanted wanted)
            throws IOException {
        return withPermit(call, () -> {
            Receipt receipt = proofs.receipt(target, table, key, sequence, cosigned);
            if (receipt == null) {
                throw GrpcMessages.notFound(key);
            }
            return proofs.endorsements().of(receipt, wanted)::writeJson;
        });
    }

    private ByteString withPermit(GrpcCall call, Task<ByteProducer> proof) throws IOException {
        Runnable releasePermit = requests.awaitTurn();
        try {
            return serialize(call, proof.run());
        } finally {
            releasePermit.run();
        }
    }

    /**
     * Serialises a proof to JSON, in chunks. A large result is charged to the call's memory, because the concurrency
     * permit that bounds the memory for building proofs is released before the result is sent.
     */
    private static ByteString serialize(GrpcCall call, ByteProducer proof) throws IOException {
        ByteString.Output json = ByteString.newOutput();
        proof.writeTo(json);
        if (json.size() > SMALL_PROOF_BYTES) {
            call.memory().acquire(json.size());
        }
        return json.toByteString();
    }

    private CompletableFuture<GetBundleResponse> bundle(GrpcCall call, GetBundleRequest request) throws IOException {
        String id = request.getTransactionId();
        Wanted wanted = new Wanted(request.getWitnessed(), request.getStamped());
        ByteString json = withPermit(
                call,
                () -> proofs.endorsements().of(proofs.writes().bundle(call.guard(), id, request.getCosigned()), wanted)
                        ::writeJson);
        return CompletableFuture.completedFuture(
                GetBundleResponse.newBuilder().setBundleBytes(json).build());
    }

    private CompletableFuture<GetStateProofResponse> state(GrpcCall call, GetStateProofRequest request)
            throws IOException {
        GuardedStore store = call.guard().store();
        StateQuestion question = question(request).atLeast(request.getAtLeast());
        question = request.hasAt() ? question.at(request.getAt()) : question;
        question = request.getCursor().isEmpty()
                ? question
                : question.from(request.getCursor().toByteArray());
        boolean named = !request.getLedgerId().isEmpty() || !question.isAboutOneKey();
        int home = question.isAboutOneKey() ? shardOf(store, question.table(), question.key()) : -1;
        int shard = named ? GrpcArguments.shard(store, request.getLedgerId()) : home;
        if (home >= 0 && home != shard) {
            throw new IllegalArgumentException(
                    "the key belongs to ledger " + store.ledgers().get(home));
        }
        int limit = request.getLimit() == 0 ? StateRequest.USUAL_LIMIT : request.getLimit();
        List<Runnable> permit = new ArrayList<>(1);
        try {
            StateRequest page = StateRequest.of(question, limit, request.getCosigned());
            StateProof proof = proofs.state(awaitCurrent(call, shard), page, () -> {
                if (permit.isEmpty()) {
                    permit.add(requests.awaitTurn());
                }
            });
            return CompletableFuture.completedFuture(GetStateProofResponse.newBuilder()
                    .setProofBytes(serialize(call, proof::writeJson))
                    .build());
        } finally {
            permit.forEach(Runnable::run);
        }
    }

    private StateQuestion question(GetStateProofRequest request) {
        TableName table = GrpcArguments.table(request.getTable());
        if (request.hasTo() && (request.hasKey() || request.hasHistory() || request.hasPrefix())) {
            throw new IllegalArgumentException("to cannot be combined with key, history or prefix");
        }
        return switch (request.getQuestionCase()) {
            case KEY -> StateQuestion.key(table, asked.key(request.getKey()));
            case HISTORY -> StateQuestion.history(table, asked.key(request.getHistory()));
            case PREFIX -> StateQuestion.prefix(table, request.getPrefix().toByteArray());
            case FROM, QUESTION_NOT_SET ->
                StateQuestion.range(
                        table,
                        request.getFrom().toByteArray(),
                        request.hasTo() ? request.getTo().toByteArray() : null);
        };
    }

    private CompletableFuture<GetCheckpointsResponse> checkpoints(GrpcCall call, GetCheckpointsRequest request)
            throws IOException {
        GetCheckpointsResponse.Builder response = GetCheckpointsResponse.newBuilder();
        for (MemberProofCalls.Signed signed : proofs.checkpoints(request.getCosigned())) {
            response.addCheckpoints(io.blockdb.v1.Checkpoint.newBuilder()
                    .setLedgerId(signed.ledger().toString())
                    .setTreeSize(signed.treeSize())
                    .setNote(signed.note())
                    .addAllVkeys(signed.keys()));
        }
        return CompletableFuture.completedFuture(response.build());
    }

    private CompletableFuture<GetConsistencyProofResponse> consistency(
            GrpcCall call, GetConsistencyProofRequest request) throws IOException {
        long from = GrpcArguments.number("old_size", request.getOldSize(), 0, Long.MAX_VALUE);
        long to = request.hasNewSize()
                ? GrpcArguments.number("new_size", request.getNewSize(), from, Long.MAX_VALUE)
                : -1;
        LedgerTarget target =
                awaitCurrent(call, GrpcArguments.shard(call.guard().store(), request.getLedgerId()));
        return CompletableFuture.completedFuture(GetConsistencyProofResponse.newBuilder()
                .setProof(proofs.growth(target, from, to).toJson())
                .build());
    }
}
