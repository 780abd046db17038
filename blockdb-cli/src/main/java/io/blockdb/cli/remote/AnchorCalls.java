package io.blockdb.cli.remote;

import io.blockdb.anchors.Acceptance;
import io.blockdb.anchors.Anchored;
import io.blockdb.base.LedgerId;
import io.blockdb.client.wire.Call;
import io.blockdb.client.wire.Fields;
import io.blockdb.client.wire.Request;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** The calls of an audit. They check the form of an answer, and prove nothing. */
public final class AnchorCalls {
    private AnchorCalls() {}

    /** For each ledger, a checkpoint that covers every write that it has acknowledged. */
    public static Call<List<Checkpoint>> heads() {
        return Request.get("/api/v1/ledger/checkpoints")
                .slow()
                .reading(all -> all.objects("checkpoints", each -> Checkpoint.parse(each.text("checkpoint"))));
    }

    /** The newest checkpoint of each anchor. */
    public static Call<List<Anchored>> newest(LedgerId ledger) {
        return records(ledger, "newest", Long.MAX_VALUE);
    }

    /** A page of the time stamps of more than {@code after} blocks. */
    public static Call<List<Anchored>> stamps(LedgerId ledger, long after) {
        return records(ledger, "stamps", after);
    }

    private static Call<List<Anchored>> records(LedgerId ledger, String field, long after) {
        return Request.get("/api/v1/ledger/anchors")
                .with("after", after)
                .reading(all -> all.objects(field, AnchorCalls::anchored))
                .in(ledger);
    }

    private static Anchored anchored(Fields fields) throws IOException, MalformedException {
        return new Anchored(
                Checkpoint.parse(fields.text("checkpoint")), fields.objects("accepted_by", AnchorCalls::acceptance));
    }

    private static Acceptance acceptance(Fields fields) throws IOException, MalformedException {
        try {
            return new Acceptance(
                    Acceptance.Kind.valueOf(fields.text("kind").toUpperCase(Locale.ROOT)),
                    fields.text("anchor"),
                    fields.text("address_hash"),
                    fields.number("time"),
                    fields.text("evidence"));
        } catch (IllegalArgumentException e) {
            throw new MalformedException("an anchor has an unknown kind or an invalid field");
        }
    }
}
