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

/**
 * An anchor that obtains an RFC 3161 timestamp for each checkpoint. The timestamp's signature and nonce are verified
 * before it is accepted.
 */
final class TimeStampAnchor implements Anchor {
    private final URI address;
    private final HttpPostClient client;
    private final List<X509Certificate> roots;
    private final SecureRandom random = new SecureRandom();

    TimeStampAnchor(URI address, List<X509Certificate> roots) {
        this.address = address;
        this.client = new HttpPostClient(address);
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
        HttpPostClient.Answer response = client.send(
                Map.of("Content-Type", "application/timestamp-query"),
                TimeStamp.request(submission.checkpoint(), nonce));
        if (response.status() != 200) {
            throw new IOException(client + " has answered " + response.status() + ", expected 200");
        }
        try {
            TimeStamp stamp = TimeStamp.parse(response.body());
            String unused = stamp.verify(submission.checkpoint(), roots);
            if (!stamp.answers(nonce)) {
                throw new IOException(client + " has sent the stamp of another request");
            }
            return response.body();
        } catch (MalformedException e) {
            throw new IOException(client + ": " + e.getMessage(), e);
        } catch (ProofException e) {
            throw new IOException(client + ": " + e.reason() + ". Check anchors.stamp_ca", e);
        }
    }
}
