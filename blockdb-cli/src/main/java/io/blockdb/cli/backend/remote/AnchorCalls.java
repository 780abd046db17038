package io.blockdb.cli.backend.remote;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.LedgerId;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * The API calls with which {@code audit} fetches checkpoints and anchor records. They check only that a response is
 * well formed, and verify no signature or proof.
 */
public final class AnchorCalls {
    private AnchorCalls() {}

    /** Returns the call that fetches, for each ledger, a checkpoint that covers all its acknowledged writes. */
    public static ApiCall<List<Checkpoint>> heads() {
        return ApiRequest.get("/api/v1/ledger/checkpoints")
                .slow()
                .reading(all -> all.objects("checkpoints", each -> Checkpoint.parse(each.text("checkpoint"))));
    }

    /** Returns the call that fetches the sequence of a block's first entry. */
    public static ApiCall<Long> firstSequence(LedgerId ledger, long height) {
        return ApiRequest.get("/api/v1/ledger/blocks")
                .with("from", height)
                .with("limit", 1)
                .reading(all -> all.objects("blocks", each -> each.number("first_sequence")).stream()
                        .findFirst()
                        .orElseThrow(() -> new MalformedException("it lacks block " + height)))
                .in(ledger);
    }

    /** Returns the call that fetches the newest checkpoint that each anchor has accepted. */
    public static ApiCall<List<AnchoredCheckpoint>> newest(LedgerId ledger) {
        return records(ledger, "newest", Long.MAX_VALUE);
    }

    /**
     * Returns the call that fetches a page of the time-stamped checkpoints that cover more than {@code after} blocks.
     */
    public static ApiCall<List<AnchoredCheckpoint>> stamps(LedgerId ledger, long after) {
        return records(ledger, "stamps", after);
    }

    private static ApiCall<List<AnchoredCheckpoint>> records(LedgerId ledger, String field, long after) {
        return ApiRequest.get("/api/v1/ledger/anchors")
                .with("after", after)
                .reading(all -> all.objects(field, AnchorCalls::anchored))
                .in(ledger);
    }

    private static AnchoredCheckpoint anchored(ResponseFields fields) throws IOException, MalformedException {
        return new AnchoredCheckpoint(
                Checkpoint.parse(fields.text("checkpoint")), fields.objects("accepted_by", AnchorCalls::acceptance));
    }

    private static AnchorAcceptance acceptance(ResponseFields fields) throws IOException, MalformedException {
        try {
            return new AnchorAcceptance(
                    AnchorAcceptance.Kind.valueOf(fields.text("kind").toUpperCase(Locale.ROOT)),
                    fields.text("anchor"),
                    fields.text("address_hash"),
                    fields.number("time"),
                    fields.text("evidence"));
        } catch (IllegalArgumentException e) {
            throw new MalformedException("an anchor has an unknown kind or an invalid field");
        }
    }
}
