package io.blockdb.server.anchors;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.SignedNote;
import io.blockdb.server.config.RemoteWitness;
import io.blockdb.witness.AddCheckpointRequest;
import io.blockdb.witness.AddCheckpointResponse;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An anchor that submits each checkpoint to a witness for cosigning, with the C2SP tlog-witness protocol. */
final class WitnessAnchor implements Anchor {
    private static final Logger LOG = LoggerFactory.getLogger(WitnessAnchor.class);

    /**
     * The maximum number of requests for one checkpoint. The first request may only reveal the witness's tree size, and
     * another leader may change that size once more.
     */
    private static final int ATTEMPTS = 3;

    private final RemoteWitness witness;
    private final Function<String, NoteSigner> submissionKeys;
    private final HttpPostClient client;
    private volatile String warning = "";

    /**
     * Creates the anchor for one witness.
     *
     * @param submissionKeys returns the key that signs submissions for the ledger with a given origin
     */
    WitnessAnchor(RemoteWitness witness, Function<String, NoteSigner> submissionKeys) {
        this.witness = witness;
        this.submissionKeys = submissionKeys;
        this.client =
                new HttpPostClient(URI.create(witness.prefix().toString().replaceFirst("/*$", "/add-checkpoint")));
    }

    @Override
    public AnchorAcceptance.Kind kind() {
        return AnchorAcceptance.Kind.WITNESS;
    }

    @Override
    public String name() {
        return "witness:" + witness.key().name();
    }

    @Override
    public String address() {
        return witness.toString();
    }

    @Override
    public String warning() {
        return warning;
    }

    /**
     * Resubmits the checkpoint if the witness has already accepted it, because a witness reports a conflict only in
     * response to a submission. A new checkpoint needs no check, because it is sent next anyway.
     */
    @Override
    public void check(AnchorSubmission submission) throws IOException {
        if (submission.accepted() == submission.checkpoint().treeSize()) {
            byte[] unused = send(submission);
        }
    }

    @Override
    public byte[] send(AnchorSubmission submission) throws IOException {
        SignedNote own = submission.checkpoint().signedNote();
        NoteSigner signer = submissionKeys.apply(own.origin());
        SignedNote note = own.with(List.of(signer.sign(own)));
        long size = submission.accepted();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            AddCheckpointRequest request =
                    new AddCheckpointRequest(size, submission.proofFrom(size).path(), note);
            HttpPostClient.Answer response = client.send(
                    Map.of("Content-Type", "text/plain; charset=utf-8"),
                    request.toString().getBytes(UTF_8));
            String body = new String(response.body(), UTF_8);
            switch (response.status()) {
                case AddCheckpointResponse.COSIGNED -> {
                    SignedNote.Line line = cosignature(own, body);
                    if (size < submission.accepted()) {
                        warning = name() + " had cosigned " + submission.accepted() + " blocks, but remembered only "
                                + size
                                + ", so it could have signed a second history. Ask its operator whether it was restored, and"
                                + " for a new key";
                        LOG.warn(warning);
                    }
                    return line.toString().getBytes(UTF_8);
                }
                case AddCheckpointResponse.OTHER_SIZE -> size = otherSize(size, body);
                case AddCheckpointResponse.INCONSISTENT -> throw conflictingHistory(size, response.status());
                case AddCheckpointResponse.UNTRUSTED, AddCheckpointResponse.UNKNOWN_LOG ->
                    throw new IOException(client + " has answered " + response.status()
                            + ": check its address, and ask its operator to register " + signer.key());
                default -> throw new IOException(client + " has answered " + response.status() + ", expected 200");
            }
        }
        throw new IOException(client + " has named another size " + ATTEMPTS + " times: does a second server submit?");
    }

    /**
     * Parses the witness's tree size from a 409 response. If that size equals the old size in the request, the
     * histories conflict, because version 1.0 of the protocol also responds with 409 to a different root of the same
     * size.
     */
    private long otherSize(long sent, String body) throws IOException {
        if (!body.matches("[0-9]{1,18}\n?")) {
            throw new IOException(client + " has answered 409 without a size");
        }
        long size = Long.parseLong(body.strip());
        if (size == sent) {
            throw conflictingHistory(size, AddCheckpointResponse.OTHER_SIZE);
        }
        return size;
    }

    private static InconsistentException conflictingHistory(long size, int status) {
        return new InconsistentException("it refuses to sign (" + status + "): it has cosigned a checkpoint of " + size
                + " blocks, and the ledger's first blocks have another root");
    }

    private SignedNote.Line cosignature(SignedNote note, String lines) throws IOException {
        try {
            SignedNote.Line line = witness.key().lineIn(note.signedBy(SignedNote.signatures(lines)));
            if (line == null) {
                throw new IOException(client + " has not signed with " + witness.key() + ": check anchors.witnesses");
            }
            return line;
        } catch (MalformedException | ProofException | IllegalArgumentException e) {
            throw new IOException(client + " has answered without a valid cosignature: " + e.getMessage(), e);
        }
    }
}
