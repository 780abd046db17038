package io.blockdb.cli.audit;

import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.anchors.EndorsedNotes;
import io.blockdb.cli.audit.AuditSource.DatedCheckpoint;
import io.blockdb.cli.audit.AuditSource.Kind;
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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Collects the checkpoints that witnesses have cosigned. The database stores the cosignatures, but its operator can
 * delete them, and backups lack them. So this class can also query the witnesses directly.
 *
 * @param policy specifies which witnesses must have signed
 * @param addresses the URLs of the witnesses to query
 */
record WitnessEvidence(WitnessPolicy policy, List<URI> addresses) {
    private static final int NOTE_BYTES_MAX = 64 << 10;
    private static final int TIMEOUT_SECONDS = 30;

    void collect(AnchorAudit audit) {
        AuditSource source = audit.source(Kind.WITNESSES);
        List<Checkpoint> cosigned = new ArrayList<>();
        for (URI address : addresses) {
            audit.attempt(
                    Kind.WITNESSES,
                    "a witness",
                    () -> addCosigned(
                            audit,
                            "the checkpoint at the witness " + address,
                            fetchCheckpoint(address, audit.origin()),
                            cosigned));
        }
        audit.attempt(Kind.WITNESSES, "the cosignatures that the database keeps", () -> {
            for (AnchoredCheckpoint each : audit.ledger().newest()) {
                Checkpoint kept = EndorsedNotes.covering(List.of(each), 0, new Wanted(true, false));
                if (kept != null) {
                    addCosigned(audit, "a cosigned checkpoint", kept, cosigned);
                }
            }
        });
        String rejection = "";
        for (Checkpoint each : cosigned) {
            try {
                Instant time = policy.verify(each).stream()
                        .map(Cosignature::time)
                        .max(Comparator.naturalOrder())
                        .orElseThrow(() -> new ProofException(
                                ProofException.Step.CHECKPOINT, "no witness of the policy has signed"));
                audit.add(Kind.WITNESSES, "a cosigned checkpoint", new DatedCheckpoint(each, time), null);
            } catch (ProofException e) {
                rejection = e.reason();
            }
        }
        // Warn only if no checkpoint met the policy. It is normal that the fastest witness has a checkpoint that the
        // other witnesses have not cosigned yet.
        if (source.last == null && !rejection.isEmpty()) {
            audit.warn("the cosigned checkpoints do not count: " + rejection);
        }
    }

    /**
     * Adds a checkpoint to {@code cosigned} if the ledger extends it. Each witness returns only its own cosignature, so
     * the signatures on copies of one checkpoint are merged to reach the quorum.
     */
    private static void addCosigned(AnchorAudit audit, String where, Checkpoint found, List<Checkpoint> cosigned) {
        if (!audit.compare(Kind.WITNESSES, where, found)) {
            return;
        }
        for (int i = 0; i < cosigned.size(); i++) {
            if (cosigned.get(i).treeSize() == found.treeSize()) {
                try {
                    cosigned.set(i, cosigned.get(i).withSignaturesOf(found));
                    return;
                } catch (IllegalArgumentException e) {
                    audit.warn(where + " counts only by itself: " + e.getMessage());
                }
            }
        }
        cosigned.add(found);
    }

    private static Checkpoint fetchCheckpoint(URI witness, String origin) throws IOException {
        URI address =
                URI.create(witness.toString().replaceFirst("/*$", "/" + SignedNote.hashOf(origin) + "/checkpoint"));
        byte[] none = new byte[0];
        try {
            byte[] note = Task.await(CompletableFuture.completedFuture(address)
                    .thenComposeAsync(each -> Task.now(() -> get(each)))
                    .completeOnTimeout(none, TIMEOUT_SECONDS, TimeUnit.SECONDS));
            if (note.length == 0) {
                throw new IOException("no checkpoint has come within " + TIMEOUT_SECONDS + " s");
            }
            Checkpoint checkpoint = Checkpoint.parse(note);
            if (!checkpoint.origin().toString().equals(origin)) {
                throw new IOException("it has sent a checkpoint of " + checkpoint.origin());
            }
            return checkpoint;
        } catch (IOException | MalformedException e) {
            throw new IOException("it cannot be asked at " + address + ": " + e.getMessage(), e);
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
                return in.readNBytes(NOTE_BYTES_MAX);
            }
        } finally {
            connection.disconnect();
        }
    }
}
