package io.blockdb.anchors;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Demands;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SignedNote;
import io.blockdb.proof.Wanted;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds checkpoints whose signed note also carries the witness cosignatures and the RFC 3161 timestamp that anchors
 * have returned.
 */
public final class EndorsedNotes {
    private EndorsedNotes() {}

    /**
     * Selects the checkpoint for a receipt of the block at {@code height}, and adds the requested endorsements
     * (cosignatures or a timestamp) to it. If cosignatures are requested, the checkpoint with the most cosignatures is
     * preferred. Otherwise, and in a tie, the newest checkpoint is selected.
     *
     * @param newest the candidates, from {@link AnchorFiles#newest}
     * @return null if no candidate covers the block and has the requested endorsements
     */
    public static @Nullable Checkpoint covering(List<AnchoredCheckpoint> newest, long height, Wanted wanted)
            throws IOException {
        Comparator<AnchoredCheckpoint> order = Comparator.comparingInt(each ->
                wanted.witnessed() ? each.of(AnchorAcceptance.Kind.WITNESS).size() : 0);
        AnchoredCheckpoint best = newest.stream()
                .filter(each -> each.size() > height)
                .filter(each -> !wanted.witnessed()
                        || !each.of(AnchorAcceptance.Kind.WITNESS).isEmpty())
                .filter(each -> !wanted.stamped()
                        || !each.of(AnchorAcceptance.Kind.STAMP).isEmpty())
                .max(order.thenComparingLong(AnchoredCheckpoint::size))
                .orElse(null);
        try {
            return best == null ? null : endorsed(best, wanted);
        } catch (MalformedException e) {
            throw new IOException("a stored cosignature is damaged: " + e.getMessage(), e);
        }
    }

    /** Returns the checkpoint with all of its cosignatures, and its timestamp if it has one. */
    public static Checkpoint whole(AnchoredCheckpoint anchored) throws IOException {
        try {
            return endorsed(
                    anchored,
                    new Wanted(true, !anchored.of(AnchorAcceptance.Kind.STAMP).isEmpty()));
        } catch (MalformedException e) {
            throw new IOException("a stored cosignature is damaged: " + e.getMessage(), e);
        }
    }

    private static Checkpoint endorsed(AnchoredCheckpoint anchored, Wanted wanted) throws MalformedException {
        List<SignedNote.Line> lines = new ArrayList<>();
        if (wanted.witnessed()) {
            for (AnchorAcceptance each : anchored.of(AnchorAcceptance.Kind.WITNESS)) {
                lines.addAll(SignedNote.signatures(new String(each.evidence(), UTF_8)));
            }
        }
        if (wanted.stamped()) {
            lines.add(Demands.stampLine(
                    anchored.of(AnchorAcceptance.Kind.STAMP).get(0).evidence()));
        }
        return Checkpoint.parse(anchored.checkpoint().signedNote().with(lines).toString());
    }

    /** Returns the error message for the case that {@link #covering} finds no checkpoint. */
    public static String missing(long height, Wanted wanted) {
        String lacks = !wanted.stamped()
                ? "a cosignature"
                : wanted.witnessed() ? "a cosignature and a time stamp" : "a time stamp";
        return "no checkpoint with " + lacks + " covers block " + height + " yet: ask again after anchors.interval,"
                + " and see in /health whether the server has such an anchor";
    }
}
