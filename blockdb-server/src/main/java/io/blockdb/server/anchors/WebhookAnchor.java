package io.blockdb.server.anchors;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.proof.GrowthProof;
import java.io.IOException;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Posts each checkpoint as JSON, with the proof that it continues the one before. */
final class WebhookAnchor implements Anchor {
    private final URI address;
    private final HttpPostClient post;
    private final Map<String, String> headers = new HashMap<>(Map.of("Content-Type", "application/json"));

    WebhookAnchor(URI address, @Nullable String token) {
        this.address = address;
        this.post = new HttpPostClient(address);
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

    /** The body has the form of a consistency proof, so {@code check-consistency} reads it. */
    @Override
    public byte[] send(AnchorSubmission submission) throws IOException {
        GrowthProof proof = new GrowthProof(
                submission.proofFrom(submission.accepted()),
                submission.checkpoint().note());
        int status = post.send(headers, proof.toJson().getBytes(UTF_8)).status();
        if (status / 100 != 2) {
            throw new IOException(post + " has answered " + status + ", expected 2xx");
        }
        return new byte[0];
    }
}
