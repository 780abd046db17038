package io.blockdb.server.anchors;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.TimeStamp;
import java.io.IOException;
import java.net.URI;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;

/** Has a time-stamping authority stamp each checkpoint. A stamp is checked before it is kept. */
final class TimeStampAnchor implements Anchor {
    private final URI address;
    private final HttpPostClient post;
    private final List<X509Certificate> roots;
    private final SecureRandom random = new SecureRandom();

    TimeStampAnchor(URI address, List<X509Certificate> roots) {
        this.address = address;
        this.post = new HttpPostClient(address);
        this.roots = roots;
    }

    @Override
    public AnchorAcceptance.Kind kind() {
        return AnchorAcceptance.Kind.STAMP;
    }

    @Override
    public String address() {
        return address.toString();
    }

    @Override
    public byte[] send(AnchorSubmission submission) throws IOException {
        long nonce = random.nextLong() >>> 1;
        HttpPostClient.Answer answer = post.send(
                Map.of("Content-Type", "application/timestamp-query"),
                TimeStamp.request(submission.checkpoint(), nonce));
        if (answer.status() != 200) {
            throw new IOException(post + " has answered " + answer.status() + ", expected 200");
        }
        try {
            TimeStamp stamp = TimeStamp.parse(answer.body());
            String unused = stamp.verify(submission.checkpoint(), roots);
            if (!stamp.answers(nonce)) {
                throw new IOException(post + " has sent the stamp of another request");
            }
            return answer.body();
        } catch (MalformedException e) {
            throw new IOException(post + ": " + e.getMessage(), e);
        } catch (ProofException e) {
            throw new IOException(post + ": " + e.reason() + ". Check anchors.stamp_ca", e);
        }
    }
}
