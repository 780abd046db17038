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
 * Builds the API calls that fetch proofs and manage signing keys. They only parse the responses, and verify nothing.
 *
 * @param ledger the ledger to query; null for the default, which is the shard of the requested key, or else shard 0 or
 *     the only ledger
 * @param cosigned whether to request the signatures of a majority of the members that hold the ledger, instead of one
 *     member's
 * @param wanted the witness cosignatures or time stamp to request on the checkpoints
 */
public record ProofCalls(@Nullable LedgerId ledger, boolean cosigned, Wanted wanted) {
    /** The calls for the default ledger, whose checkpoints need only one member's signature. */
    public static final ProofCalls USUAL = new ProofCalls(null, false);

    private static final String TEXT = "text/plain, application/problem+json";

    /** Creates calls that request neither witness cosignatures nor a time stamp. */
    public ProofCalls(@Nullable LedgerId ledger, boolean cosigned) {
        this(ledger, cosigned, Wanted.NOTHING);
    }

    /** Returns a copy that requests the given witness cosignatures or time stamp. */
    public ProofCalls wanting(Wanted other) {
        return new ProofCalls(ledger, cosigned, other);
    }

    private <T> ApiCall<T> signed(ApiRequest request, ApiCall.Reader<byte[], T> parser) {
        request.with("ledger", ledger).with("cosigned", cosigned).slow();
        request.with("witnessed", wanted.witnessed()).with("stamped", wanted.stamped());
        return ApiCall.of(request, response -> parser.read(response.body()));
    }

    /** Requests the receipt of a key's entry with the given sequence number, or of its newest entry if that is null. */
    public ApiCall<Receipt> receipt(TableName table, byte[] key, @Nullable Long sequence) {
        return signed(ApiRequest.get("/api/v1/receipt").key(table, key).with("sequence", sequence), Receipt::parse);
    }

    /**
     * Requests the receipt of the entry with the given sequence number, which requires permission to read the whole
     * ledger.
     */
    public ApiCall<Receipt> receipt(long sequence) {
        return signed(ApiRequest.get("/api/v1/ledger/receipt").with("sequence", sequence), Receipt::parse);
    }

    /**
     * Requests the receipt of the shard layout. The result is empty if the database has no shards. Status 403 also
     * counts as empty, because releases without shards deny this request to most callers.
     */
    public ApiCall<Optional<Receipt>> layout() {
        return receipt(ShardLayout.TABLE, ShardLayout.KEY.getBytes(StandardCharsets.UTF_8), null)
                .orEmpty(ErrorCode.NOT_FOUND, ErrorCode.FORBIDDEN);
    }

    /** Requests one page of a state proof, for the present state unless the query has a {@link StateQuestion#at()}. */
    public ApiCall<StateProof> state(StateQuestion question, int limit) {
        return state(question, limit, 0);
    }

    /**
     * Requests one page of a state proof, and accepts any state with at least {@code atLeast} blocks. With 0, behaves
     * like {@link #state(StateQuestion, int)}.
     */
    public ApiCall<StateProof> state(StateQuestion question, int limit, long atLeast) {
        return signed(stateRequest(question, limit, atLeast), StateProof::parse);
    }

    /**
     * Requests the state proof of one key, which may come with a <i>tail</i>: the receipts of the entries written since
     * the table's last root. A server of release 0.4.0 never sends a tail.
     *
     * @param atLeast the minimum number of blocks, as in {@link #state(StateQuestion, int, long)}
     * @param known the part of the tail that the client has cached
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

    /**
     * Requests the proof of each ledger's last block at a timestamp or cross-shard snapshot, or at present if
     * {@code at} is null.
     */
    public ApiCall<MomentProof> moment(TableName table, @Nullable Object at) {
        return signed(
                ApiRequest.get("/api/v1/ledger/moment").with("table", table).with("at", at), MomentProof::parse);
    }

    /**
     * Requests the proof of the caller's own batch or transaction. With neither a request id nor a transaction id, the
     * call only tests whether the server has this route.
     */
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

    /**
     * Requests the evidence file for one key, or for all keys with a prefix.
     *
     * @param complete whether to include the completeness proof
     * @param withBreaks whether to request format version 4, which reports recording gaps
     */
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

    /**
     * Requests the evidence file for a query's result.
     *
     * @param question the query parameters, with any keys in base64
     * @param complete whether to include the completeness proof
     * @param withBreaks whether to request format version 4, which reports recording gaps
     */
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

    /** Requests the bundle of receipts for a committed transaction. */
    public ApiCall<Bundle> bundle(String transaction) {
        return signed(ApiRequest.get("/api/v1/tx").segment(transaction).segment("receipt"), Bundle::parse);
    }

    /** Requests the newest checkpoint, which must cover at least {@code atLeast} blocks. */
    public ApiCall<Checkpoint> checkpoint(long atLeast) {
        ApiRequest request =
                ApiRequest.get("/api/v1/ledger/checkpoint").with("at_least", atLeast == 0 ? null : atLeast);
        return signed(request.accepting(TEXT), Checkpoint::parse);
    }

    /**
     * Requests the consistency proof that the first {@code from} blocks are a prefix of the first {@code to} blocks.
     */
    public ApiCall<GrowthProof> consistency(long from, long to) {
        ApiRequest request =
                ApiRequest.get("/api/v1/ledger/consistency").with("from", from).with("to", to);
        return ApiCall.of(request, response -> GrowthProof.parse(response.body()))
                .in(ledger);
    }

    /** Lists the ledger's current and retired public keys, oldest first. */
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

    /**
     * Lists the keys reported as compromised, by key id, each with the tree size and root at which its validity ends.
     */
    public ApiCall<Map<String, KeyEnd>> stolenKeys() {
        return ApiRequest.get("/api/v1/ledger/keys")
                .reading(ProofCalls::compromisedKeys)
                .in(ledger);
    }

    private static Map<String, KeyEnd> compromisedKeys(ResponseFields all) throws IOException, MalformedException {
        Map<String, KeyEnd> ends = new HashMap<>();
        for (ResponseFields key : all.objects("keys", each -> each)) {
            if (key.has("stolen")) {
                ResponseFields end = key.object("stolen");
                ends.put(key.text("key_id"), new KeyEnd(end.count("tree_size"), Hash.parse(end.text("root")), true));
            }
        }
        return ends;
    }

    /**
     * Reports a key as compromised. The result is whether the ledger has the entry for that report. A server of release
     * 0.4.0 lacks this route.
     *
     * @param kept a checkpoint from before the compromise, up to which the key's signatures stay valid; may be null
     */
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

    /**
     * Rotates the signing key. If {@code lost} is set, no old key signs the transition, so nothing authenticates the
     * new key.
     */
    public ApiCall<KeyRotation> rotateKey(boolean lost) {
        return changeKey(json -> json.writeBooleanField("lost", lost));
    }

    /**
     * Prepares a rotation by adding the next signing key. A server of release 0.3.0 rejects the request, and changes
     * nothing.
     */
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
