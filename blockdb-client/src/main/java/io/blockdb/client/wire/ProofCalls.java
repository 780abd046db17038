package io.blockdb.client.wire;

import io.blockdb.base.Author;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.Wanted;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.TailedProof;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The calls for proofs and keys. They check the form of an answer, and prove nothing.
 *
 * @param ledger the ledger to ask; null for the only one, shard 0, or the shard of a key
 * @param cosigned whether all members that hold the ledger should sign
 * @param wanted what else the checkpoints should carry
 */
public record ProofCalls(@Nullable LedgerId ledger, boolean cosigned, Wanted wanted) {
    /** The calls without a ledger, which one member signs. */
    public static final ProofCalls USUAL = new ProofCalls(null, false);

    private static final String TEXT = "text/plain, application/problem+json";

    /** The calls for proofs with only the ledger's own signatures. */
    public ProofCalls(@Nullable LedgerId ledger, boolean cosigned) {
        this(ledger, cosigned, Wanted.NOTHING);
    }

    /** The same calls for checkpoints that carry what is wanted. */
    public ProofCalls wanting(Wanted other) {
        return new ProofCalls(ledger, cosigned, other);
    }

    private <T> ApiCall<T> signed(ApiRequest request, ApiCall.Reader<byte[], T> parser) {
        request.with("ledger", ledger).with("cosigned", cosigned).slow();
        request.with("witnessed", wanted.witnessed()).with("stamped", wanted.stamped());
        return ApiCall.of(request, response -> parser.read(response.body()));
    }

    /** The receipt of an entry of a key, or with null of its newest one. */
    public ApiCall<Receipt> receipt(TableName table, byte[] key, @Nullable Long sequence) {
        return signed(ApiRequest.get("/api/v1/receipt").key(table, key).with("sequence", sequence), Receipt::parse);
    }

    /** The receipt of any entry. It needs the right to read the whole ledger. */
    public ApiCall<Receipt> receipt(long sequence) {
        return signed(ApiRequest.get("/api/v1/ledger/receipt").with("sequence", sequence), Receipt::parse);
    }

    /** The receipt of the layout; empty without shards. A release without shards forbids the question to most. */
    public ApiCall<Optional<Receipt>> layout() {
        return receipt(ShardLayout.TABLE, ShardLayout.KEY.getBytes(StandardCharsets.UTF_8), null)
                .orEmpty(ErrorCode.NOT_FOUND, ErrorCode.FORBIDDEN);
    }

    /** One page of a proof of state. Without {@link StateQuestion#at()} it asks for the present. */
    public ApiCall<StateProof> state(StateQuestion question, int limit) {
        return state(question, limit, 0);
    }

    /**
     * Like {@link #state(StateQuestion, int)}. Accepts any state of {@code atLeast} blocks or more, unless that is 0.
     */
    public ApiCall<StateProof> state(StateQuestion question, int limit, long atLeast) {
        return signed(stateRequest(question, limit, atLeast), StateProof::parse);
    }

    /**
     * Like {@link #state(StateQuestion, int, long)}, for one key. A server of release 0.4.0 never answers with a tail.
     */
    public ApiCall<TailedProof> stateWithTail(StateQuestion question, long atLeast, TailedProof.Known known) {
        return signed(stateRequest(question, 1, atLeast).with("_tail", known.toString()), TailedProof::parse);
    }

    private static ApiRequest stateRequest(StateQuestion question, int limit, long atLeast) {
        TableName table = question.table();
        ApiRequest request = switch (question.kind()) {
            case KEY -> ApiRequest.get("/api/v1/state/key").key(table, question.key());
            case HISTORY ->
                ApiRequest.get("/api/v1/state/history")
                        .key(table, question.key())
                        .with("limit", limit);
            case PREFIX, RANGE ->
                ApiRequest.get("/api/v1/state/scan")
                        .with("encoding", "base64")
                        .with("table", table)
                        .with(question.kind() == StateQuestion.Kind.PREFIX ? "prefix" : "from", question.key())
                        .with("to", question.end())
                        .with("limit", limit);
        };
        request.with("at", question.at().isPresent() ? question.at().getAsLong() : null);
        request.with("at_least", atLeast == 0 ? null : atLeast);
        return request.with("cursor", question.cursor());
    }

    /** The last blocks of a time or a cut, or with null of the present. */
    public ApiCall<MomentProof> moment(TableName table, @Nullable Object at) {
        return signed(
                ApiRequest.get("/api/v1/ledger/moment").with("table", table).with("at", at), MomentProof::parse);
    }

    /** The evidence of the caller's batch or transaction. Without an id it only shows that the server has the route. */
    public ApiCall<Optional<WriteProof>> written(
            @Nullable String requestId, Author onBehalfOf, @Nullable LedgerId home, @Nullable String transaction) {
        ApiRequest request = ApiRequest.post("/api/v1/ledger/written", ApiRequest.Idempotency.READ, json -> {
            if (requestId != null) {
                json.writeStringField("request_id", requestId);
                ApiRequest.write(json, onBehalfOf);
            }
            if (home != null) {
                json.writeStringField("ledger", home.toString());
            }
            if (transaction != null) {
                json.writeStringField("tx_id", transaction);
            }
        });
        return signed(request, body -> Optional.ofNullable(WriteProof.parse(body)));
    }

    /** The evidence file of one key, or of all keys with a prefix. A file with breaks has version 4. */
    public static ApiCall<byte[]> evidence(
            TableName table, boolean oneKey, byte[] key, boolean complete, boolean withBreaks) {
        ApiRequest request = ApiRequest.get("/api/v1/evidence")
                .with("encoding", "base64")
                .with("table", table)
                .with(oneKey ? "key" : "prefix", key)
                .with("version", withBreaks ? "4" : null)
                .with("without_completeness", complete ? null : "true");
        return ApiCall.of(
                request.accepting("text/html, application/problem+json").slow(), ApiResponse::body);
    }

    /** The evidence file that answers a question. Keys among its parameters are in base64. */
    public static ApiCall<byte[]> evidence(
            TableName table, Map<String, @Nullable String> question, boolean complete, boolean withBreaks) {
        ApiRequest request = new ApiRequest("POST", "/api/v1/evidence", null, ApiRequest.Idempotency.READ)
                .with("encoding", "base64")
                .with("table", table)
                .with("version", withBreaks ? "4" : null)
                .with("without_completeness", !complete);
        question.forEach(request::with);
        return ApiCall.of(
                request.accepting("text/html, application/problem+json").slow(), ApiResponse::body);
    }

    /** The bundle of a transaction. */
    public ApiCall<Bundle> bundle(String transaction) {
        return signed(ApiRequest.get("/api/v1/tx").segment(transaction).segment("receipt"), Bundle::parse);
    }

    /** The newest checkpoint, with at least a number of blocks. */
    public ApiCall<Checkpoint> checkpoint(long atLeast) {
        ApiRequest request =
                ApiRequest.get("/api/v1/ledger/checkpoint").with("at_least", atLeast == 0 ? null : atLeast);
        return signed(request.accepting(TEXT), Checkpoint::parse);
    }

    /** The proof that the first {@code from} blocks are unchanged among the first {@code to}. */
    public ApiCall<GrowthProof> consistency(long from, long to) {
        ApiRequest request =
                ApiRequest.get("/api/v1/ledger/consistency").with("from", from).with("to", to);
        return ApiCall.of(request, response -> GrowthProof.parse(response.body()))
                .in(ledger);
    }

    /** The keys that sign or have signed, oldest first. */
    public ApiCall<List<LedgerKey>> keys() {
        return ApiRequest.get("/api/v1/ledger/keys")
                .reading(all -> all.objects(
                        "keys",
                        each -> new LedgerKey(
                                VerifierKey.parse(each.text("vkey")),
                                each.text("node"),
                                each.count("sequence_number"),
                                each.count("height"),
                                each.number("retired_at_height", -1))))
                .in(ledger);
    }

    /** Where each stolen key ends, by its id. */
    public ApiCall<Map<String, KeyEnd>> stolenKeys() {
        return ApiRequest.get("/api/v1/ledger/keys").reading(ProofCalls::thefts).in(ledger);
    }

    private static Map<String, KeyEnd> thefts(ResponseFields all) throws IOException, MalformedException {
        Map<String, KeyEnd> ends = new HashMap<>();
        for (ResponseFields key : all.objects("keys", each -> each)) {
            if (key.has("stolen")) {
                ResponseFields end = key.object("stolen");
                ends.put(key.text("key_id"), new KeyEnd(end.count("tree_size"), Hash.parse(end.text("root")), true));
            }
        }
        return ends;
    }

    /** Records a theft, and returns whether the ledger has its entry. A server of release 0.4.0 lacks the path. */
    public ApiCall<Boolean> reportStolenKey(String keyId, @Nullable Checkpoint kept) {
        JsonTree.Content body = json -> {
            json.writeStringField("key_id", keyId);
            if (kept != null) {
                json.writeStringField("checkpoint", kept.note());
            }
        };
        return ApiRequest.post("/api/v1/ledger/keys/stolen", ApiRequest.Idempotency.SAFE_WRITE, body)
                .reading(done -> done.isTrue("written"))
                .in(ledger);
    }

    /** Changes the key that signs. With {@code lost}, nothing proves the new one. */
    public ApiCall<KeyRotation> rotateKey(boolean lost) {
        return changeKey(json -> json.writeBooleanField("lost", lost));
    }

    /** Adds the next key. A server of release 0.3.0 refuses the field, and changes nothing. */
    public ApiCall<KeyRotation> prepareKey() {
        return changeKey(json -> json.writeBooleanField("prepare", true));
    }

    private ApiCall<KeyRotation> changeKey(JsonTree.Content body) {
        ApiRequest request = ApiRequest.post("/api/v1/ledger/keys/rotate", ApiRequest.Idempotency.UNSAFE_WRITE, body);
        return ApiCall.of(request.slow(), ProofCalls::rotation).in(ledger);
    }

    private static KeyRotation rotation(ApiResponse response) throws IOException, MalformedException {
        ResponseFields done = response.success();
        List<VerifierKey> retired = new ArrayList<>();
        for (String key : done.items("retired", String.class)) {
            retired.add(VerifierKey.parse(key));
        }
        byte[] handover = JsonTree.extract(response.body(), "handover");
        return new KeyRotation(
                VerifierKey.parse(done.text("vkey")), retired, handover == null ? null : Receipt.parse(handover));
    }
}
