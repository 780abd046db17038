package io.blockdb.cli.proofs;

import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.anchors.EndorsedNotes;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Cosignature;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.SignedNote;
import io.blockdb.proof.Wanted;
import io.blockdb.proof.WitnessPolicy;
import io.blockdb.service.Task;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * What witnesses have cosigned. The database keeps their signatures, but its operator can drop them. So a witness can
 * also be asked itself.
 *
 * @param policy which witnesses must have signed
 * @param addresses of the witnesses to ask
 */
record WitnessEvidence(WitnessPolicy policy, List<URI> addresses) {
    private static final String SOURCE = "witnesses";
    private static final int NOTE_MAX = 64 << 10;
    private static final int PATIENCE_SECONDS = 30;

    void collect(AnchorAudit audit) throws IOException {
        audit.expect(SOURCE);
        for (URI address : addresses) {
            boolean unused = audit.compare("the checkpoint at the witness " + address, ask(address, audit.origin()));
        }
        String refusal = "";
        boolean met = false;
        for (AnchoredCheckpoint each : audit.ledger().newest()) {
            Checkpoint cosigned = EndorsedNotes.covering(List.of(each), 0, new Wanted(true, false));
            try {
                if (cosigned != null) {
                    Instant time = policy.verify(cosigned).stream()
                            .map(Cosignature::time)
                            .max(Comparator.naturalOrder())
                            .orElseThrow(() -> new ProofException(
                                    ProofException.Step.CHECKPOINT, "no witness of the policy has signed"));
                    audit.add(SOURCE, "a cosigned checkpoint", cosigned, time);
                    met = true;
                }
            } catch (ProofException e) {
                refusal = e.reason();
            }
        }
        // The fastest witness is often ahead of the quorum.
        if (!met && !refusal.isEmpty()) {
            audit.warn("the cosigned checkpoints do not count: " + refusal);
        }
    }

    private static Checkpoint ask(URI witness, String origin) throws IOException {
        URI address =
                URI.create(witness.toString().replaceFirst("/*$", "/" + SignedNote.hashOf(origin) + "/checkpoint"));
        byte[] none = new byte[0];
        try {
            byte[] note = Task.await(CompletableFuture.completedFuture(address)
                    .thenComposeAsync(each -> Task.now(() -> get(each)))
                    .completeOnTimeout(none, PATIENCE_SECONDS, TimeUnit.SECONDS));
            if (note.length == 0) {
                throw new IOException("no checkpoint has come within " + PATIENCE_SECONDS + " s");
            }
            Checkpoint checkpoint = Checkpoint.parse(note);
            if (!checkpoint.origin().toString().equals(origin)) {
                throw new IOException("it has sent a checkpoint of " + checkpoint.origin());
            }
            return checkpoint;
        } catch (IOException | MalformedException e) {
            throw new IOException("the witness cannot be asked at " + address + ": " + e.getMessage(), e);
        }
    }

    private static byte[] get(URI address) throws IOException {
        HttpURLConnection connection = (HttpURLConnection) address.toURL().openConnection();
        connection.setInstanceFollowRedirects(false);
        connection.setRequestProperty("Accept", "text/plain");
        try {
            if (connection.getResponseCode() != 200) {
                throw new IOException("it has answered " + connection.getResponseCode() + ", expected 200");
            }
            try (InputStream in = connection.getInputStream()) {
                return in.readNBytes(NOTE_MAX);
            }
        } finally {
            connection.disconnect();
        }
    }
}
