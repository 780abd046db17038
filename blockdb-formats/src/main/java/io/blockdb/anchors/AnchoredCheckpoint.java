package io.blockdb.anchors;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A checkpoint, and the acceptances of the anchors that have received it. Its text format is:
 *
 * <pre>
 *   blockdb anchored 1
 *   KIND NAME ADDRESS TIME BASE64     one line for each acceptance
 *                                     an empty line
 *   the checkpoint's note
 * </pre>
 *
 * @param checkpoint the checkpoint as the ledger signed it, without the anchors' evidence
 * @param acceptances at most one acceptance for each anchor
 */
public record AnchoredCheckpoint(Checkpoint checkpoint, List<AnchorAcceptance> acceptances) {
    private static final String HEADER = "blockdb anchored 1\n";

    /** Makes an unmodifiable copy of the acceptances. */
    public AnchoredCheckpoint {
        acceptances = List.copyOf(acceptances);
    }

    /** Returns the number of blocks that the checkpoint covers. */
    public long size() {
        return checkpoint.treeSize();
    }

    /** Returns the acceptance by the named anchor, or null if there is none. */
    public @Nullable AnchorAcceptance by(String anchor) {
        return acceptances.stream()
                .filter(each -> each.anchor().equals(anchor))
                .findFirst()
                .orElse(null);
    }

    /** Returns the acceptances by anchors of the given kind. */
    public List<AnchorAcceptance> of(AnchorAcceptance.Kind kind) {
        return acceptances.stream().filter(each -> each.kind() == kind).toList();
    }

    /**
     * Returns a copy that also has the acceptances of {@code other}. Each replaces any earlier one by the same anchor.
     */
    AnchoredCheckpoint with(AnchoredCheckpoint other) {
        Stream<AnchorAcceptance> kept = acceptances.stream().filter(each -> other.by(each.anchor()) == null);
        return new AnchoredCheckpoint(
                checkpoint, Stream.concat(kept, other.acceptances.stream()).toList());
    }

    /** Returns the text format, which {@link #parse} reads. */
    public String text() {
        StringBuilder text = new StringBuilder(HEADER);
        for (AnchorAcceptance each : acceptances) {
            text.append(each.kind() + " " + each.anchor() + " " + each.address() + " " + each.time() + " ");
            text.append(each.encoded()).append('\n');
        }
        return text.append('\n').append(checkpoint.note()).toString();
    }

    /**
     * Parses the format that {@link #text} writes, without verifying any signature.
     *
     * @throws MalformedException if the text is malformed
     */
    public static AnchoredCheckpoint parse(String text) throws MalformedException {
        int blank = text.indexOf("\n\n");
        if (!text.startsWith(HEADER) || blank < HEADER.length()) {
            throw new MalformedException("expected the line '" + HEADER.strip() + "', anchors and an empty line");
        }
        List<AnchorAcceptance> acceptances = new ArrayList<>();
        for (String line : text.substring(HEADER.length(), blank).split("\n", -1)) {
            String[] words = line.split(" ", -1);
            if (words.length != 5) {
                throw new MalformedException("expected 5 words in the line of an anchor, found " + words.length);
            }
            try {
                AnchorAcceptance.Kind kind = AnchorAcceptance.Kind.valueOf(words[0].toUpperCase(Locale.ROOT));
                acceptances.add(new AnchorAcceptance(kind, words[1], words[2], Long.parseLong(words[3]), words[4]));
            } catch (IllegalArgumentException e) {
                throw new MalformedException(
                        "expected kind, name, address, time and evidence in line " + (acceptances.size() + 2));
            }
        }
        return new AnchoredCheckpoint(Checkpoint.parse(text.substring(blank + 2)), acceptances);
    }
}
