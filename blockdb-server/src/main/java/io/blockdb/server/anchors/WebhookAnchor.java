package io.blockdb.server.anchors;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.proof.GrowthProof;
import java.io.IOException;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An anchor that posts each checkpoint to a URL as JSON, with a consistency proof from the last accepted one. */
final class WebhookAnchor implements Anchor {
    private final URI address;
    private final HttpPostClient client;
    private final Map<String, String> headers = new HashMap<>(Map.of("Content-Type", "application/json"));

    WebhookAnchor(URI address, @Nullable String token) {
        this.address = address;
        this.client = new HttpPostClient(address);
        if (token != null) {
            headers.put("Authorization", "Bearer " + token);
        }
    }

    @Override
    public AnchorAcceptance.Kind kind() {
        return AnchorAcceptance.Kind.WEBHOOK;
    }

    @Override
    public String address() {
        return address.toString();
    }

    /**
     * Posts the checkpoint in the JSON format of a consistency proof, so that {@code check-consistency} can verify the
     * body.
     */
    @Override
    public byte[] send(AnchorSubmission submission) throws IOException {
        GrowthProof proof = new GrowthProof(
                submission.proofFrom(submission.accepted()),
                submission.checkpoint().note());
        int status = client.send(headers, proof.toJson().getBytes(UTF_8)).status();
        if (status / 100 != 2) {
            throw new IOException(client + " has answered " + status + ", expected 2xx");
        }
        return new byte[0];
    }
}
