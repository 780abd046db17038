package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.VerifierKey;
import io.blockdb.service.Recording;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the data of an evidence file proves.
 *
 * @param selection the records that it is about
 * @param parts one for each ledger, in the order of the shards
 * @param unlinked whether it needs a retired key, and no consistency proof leads to the end of that key
 */
public record Evidence(EvidenceSelection selection, List<Part> parts, boolean unlinked) {
    private static final int FINGERPRINT_BYTES = 16;

    /**
     * What one ledger contributes.
     *
     * @param beginning its first line
     * @param revisions in the order of the ledger
     * @param names the names of authors by their ids. Only the seal vouches for them
     * @param end the block after the last one that it is about
     * @param layout null without shards, and before version 3
     * @param coverage how far its proofs go
     * @param recording null before version 4. Only the seal vouches for it
     * @param shownKeys the keys in its proofs of state
     * @param anchors checkpoints that the ledger continues
     * @param sealedBy the key that has signed all of the part
     * @param keyEnd where the key list ends that key; null if it is current
     * @param period null unless the file answers a question
     */
    public record Part(
            Beginning beginning,
            List<Revision> revisions,
            Map<String, String> names,
            long end,
            @Nullable ShardLayout layout,
            Coverage coverage,
            @Nullable Recording recording,
            List<RevealedKey> shownKeys,
            List<Anchor> anchors,
            VerifierKey sealedBy,
            @Nullable KeyEnd keyEnd,
            Answer.@Nullable Period period) {}

    /**
     * The first line of a part.
     *
     * @param selection the records that it is about
     * @param shard the number of its ledger
     * @param shards how many ledgers there are
     * @param values whether it shows values
     * @param made when the file was begun, by its maker's clock
     * @param page the hash of the page that its maker has put around it
     * @param keys the keys of the ledger, as the part names them
     * @param head the checkpoint of its receipts
     * @param version that of its format
     * @param question what it answers; null for whole histories. With a question, the selection is the whole table
     */
    public record Beginning(
            EvidenceSelection selection,
            int shard,
            int shards,
            boolean values,
            long made,
            Hash page,
            List<VerifierKey> keys,
            Checkpoint head,
            int version,
            @Nullable EvidenceQuestion question) {
        /** Whether the part has version 4. */
        boolean tellsOfBreaks() {
            return version >= EvidenceWriter.VERSION;
        }

        /**
         * Whether the checker chooses the rows by their kinds. Such a part of release 0.5.0 may have other records too.
         */
        boolean appliesKind() {
            return tellsOfBreaks() && question != null && question.filtersOnlyByKind();
        }
    }

    /**
     * One write of a record.
     *
     * @param entry the write
     * @param erasure the entry that has erased its value; null if there is none, or the file does not show it
     */
    public record Revision(ProvedEntry entry, @Nullable ProvedEntry erasure) {
        /** Whether the value is missing, and no receipt shows an erasure. */
        public boolean isWithheld() {
            return !entry.deletion() && entry.value() == null && erasure == null;
        }
    }

    /**
     * A checkpoint that was given to others.
     *
     * @param checkpoint with its cosignatures and its time stamp, which are not checked yet
     * @param accepted when each anchor has accepted it, by name. Only the seal vouches for that
     */
    public record Anchor(Checkpoint checkpoint, Map<String, Long> accepted) {}

    /**
     * A record outside the answer whose entries are in the file, with their times and authors.
     *
     * @param key its key
     * @param values how many of these entries have their values
     */
    public record RevealedRecord(byte[] key, long values) {}

    /** What the file says to its question; null if it has whole histories instead. */
    public @Nullable Answer answer() {
        EvidenceQuestion question = parts.get(0).beginning().question();
        return question == null ? null : new Answer(question, parts);
    }

    /** How the changes have reached the ledger; null before version 4. */
    public @Nullable Recording recording() {
        return parts.get(0).recording();
    }

    /**
     * Whether each part has a proof that nothing is missing. The {@link Verdict} says what that is worth, and until
     * when.
     */
    public boolean complete() {
        return parts.stream().allMatch(part -> part.coverage().proves() != Coverage.Proves.NOTHING);
    }

    /** The keys that it shows of other records: in its proofs of completeness, and in its {@link #revealedRecords}. */
    public List<RevealedKey> revealedKeys() {
        List<RevealedKey> shown = Stream.concat(
                        parts.stream().flatMap(part -> part.shownKeys().stream()),
                        revealedRecords().stream().map(other -> new RevealedKey(other.key(), true)))
                .toList();
        return answer() == null ? RevealedKey.outside(selection, shown) : RevealedKey.outside(keysOfAnswer(), shown);
    }

    /**
     * The records that have entries in the file, but no row in its answer. Release 0.5.0 has added such records to its
     * proofs.
     */
    public List<RevealedRecord> revealedRecords() {
        NavigableSet<byte[]> asked = keysOfAnswer();
        return Answer.byKey(revisions()).entrySet().stream()
                .filter(history -> !asked.contains(history.getKey()))
                .map(history -> new RevealedRecord(
                        history.getKey(),
                        history.getValue().stream()
                                .filter(each -> each.entry().value() != null)
                                .count()))
                .toList();
    }

    /** All {@link #revisions} of the records in the answer, including those that are no row themselves. */
    public List<Revision> revisionsOfAnswer() {
        NavigableSet<byte[]> asked = keysOfAnswer();
        return revisions().stream()
                .filter(each -> asked.contains(each.entry().key()))
                .toList();
    }

    private NavigableSet<byte[]> keysOfAnswer() {
        Answer answer = answer();
        if (answer == null) {
            // Whole histories are not valid with an entry outside their selection.
            return Answer.byKey(revisions()).navigableKeySet();
        }
        NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
        try {
            AnswerRow.of(answer).forEach(row -> keys.add(row.key()));
        } catch (IOException e) {
            throw new IllegalStateException("the rows of checked entries are derived without I/O", e);
        }
        return keys;
    }

    /** The revisions of all parts by key, and for each key the oldest first. */
    public List<Revision> revisions() {
        return parts.stream()
                .flatMap(part -> part.revisions().stream())
                .sorted(Comparator.comparing(revision -> revision.entry().key(), Arrays::compareUnsigned))
                .toList();
    }

    /** The first 16 bytes of the SHA-256 of a verifier key's text, in groups of four hex digits. */
    public static String fingerprint(VerifierKey key) {
        byte[] hash = EvidenceLineBuffer.sha256().digest(key.toString().getBytes(UTF_8));
        return HexFormat.of().formatHex(hash, 0, FINGERPRINT_BYTES).replaceAll("....(?=.)", "$0 ");
    }
}
