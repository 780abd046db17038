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
 * The checked contents of an evidence file, as {@link EvidenceChecker} returns them.
 *
 * @param selection the records that the file covers
 * @param parts one part for each ledger, in shard order
 * @param unlinked whether a checkpoint needs the signature of a retired key, and no consistency proof links it to the
 *     tree at which that key was retired
 */
public record Evidence(EvidenceSelection selection, List<Part> parts, boolean unlinked) {
    private static final int FINGERPRINT_BYTES = 16;

    /**
     * The section of an evidence file that one ledger contributes.
     *
     * @param beginning the part's first line
     * @param revisions the verified entries, in ledger order
     * @param names the names of authors by their ids. Only the seal vouches for them
     * @param end the height after the last block that the part covers
     * @param layout the shard layout; null without shards, and before format version 3
     * @param coverage what the part proves to be complete
     * @param recording the source and the recording gaps; null before format version 4. Only the seal vouches for them
     * @param shownKeys the keys and key prefixes that the part's state proofs disclose
     * @param anchors anchored checkpoints that the part's checkpoint is proved to extend
     * @param sealedBy the key that signed the seal over the whole part
     * @param keyEnd where the key list ends that key's validity; null if the key is current
     * @param period the queried period; null unless the file answers a query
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
     * The header line with which a part of an evidence file begins.
     *
     * @param selection the records that the file covers
     * @param shard the shard number of the part's ledger
     * @param shards the number of shards in the database; 1 without shards
     * @param values whether the file shows values, rather than withholding them
     * @param made when the creation of the file began, in microseconds since the Unix epoch by the server's clock
     * @param page the hash of the HTML page that was put around the data
     * @param keys the ledger's public keys as the part itself states them, which are not trusted
     * @param head the checkpoint of the part's receipts
     * @param version the format version
     * @param question the query that the file answers; null for whole histories. With a query, the selection is the
     *     whole table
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
        /** Returns whether the part has format version 4, which reports recording gaps. */
        boolean tellsOfBreaks() {
            return version >= EvidenceWriter.VERSION;
        }

        /**
         * Returns whether the checker itself applies the query's filter on the kind of change. If so, and release 0.5.0
         * wrote the file, it may also contain records outside the result.
         */
        boolean appliesKind() {
            return tellsOfBreaks() && question != null && question.filtersOnlyByKind();
        }
    }

    /**
     * One verified write of a record, with the erasure of its value if there is one.
     *
     * @param entry the write
     * @param erasure the entry in {@code _erasures} that erased the value; null if there is none, or the file does not
     *     show it
     */
    public record Revision(ProvedEntry entry, @Nullable ProvedEntry erasure) {
        /** Returns whether this is a put whose value is missing without a receipt of its erasure. */
        public boolean isWithheld() {
            return !entry.deletion() && entry.value() == null && erasure == null;
        }
    }

    /**
     * A checkpoint that was sent to external anchors, such as a bucket or a witness.
     *
     * @param checkpoint the checkpoint with its cosignatures and time stamp, which are not verified yet
     * @param accepted when each anchor accepted the checkpoint, by anchor name. Only the seal vouches for these times
     */
    public record Anchor(Checkpoint checkpoint, Map<String, Long> accepted) {}

    /**
     * A record outside the query result whose entries, with their times and authors, the file nevertheless discloses.
     *
     * @param key the record's key
     * @param values how many of the disclosed entries include their value
     */
    public record RevealedRecord(byte[] key, long values) {}

    /** Returns the file's query result, or null if the file has whole histories instead. */
    public @Nullable Answer answer() {
        EvidenceQuestion question = parts.get(0).beginning().question();
        return question == null ? null : new Answer(question, parts);
    }

    /** Returns the source of the table's changes and its recording gaps, or null before format version 4. */
    public @Nullable Recording recording() {
        return parts.get(0).recording();
    }

    /**
     * Returns whether every part has a proof of completeness. The {@link Verdict} says how strong the resulting claim
     * is, and up to which date it holds.
     */
    public boolean complete() {
        return parts.stream().allMatch(part -> part.coverage().proves() != Coverage.Proves.NOTHING);
    }

    /**
     * Returns the keys and key prefixes of other records that the file discloses, in its state proofs or as
     * {@link #revealedRecords}.
     */
    public List<RevealedKey> revealedKeys() {
        List<RevealedKey> shown = Stream.concat(
                        parts.stream().flatMap(part -> part.shownKeys().stream()),
                        revealedRecords().stream().map(other -> new RevealedKey(other.key(), true)))
                .toList();
        return answer() == null ? RevealedKey.outside(selection, shown) : RevealedKey.outside(keysOfAnswer(), shown);
    }

    /**
     * Returns the records that have entries in the file, but no row in the file's query result. Release 0.5.0 adds such
     * records in order to prove completeness.
     */
    public List<RevealedRecord> revealedRecords() {
        NavigableSet<byte[]> resultKeys = keysOfAnswer();
        return Answer.byKey(revisions()).entrySet().stream()
                .filter(history -> !resultKeys.contains(history.getKey()))
                .map(history -> new RevealedRecord(
                        history.getKey(),
                        history.getValue().stream()
                                .filter(each -> each.entry().value() != null)
                                .count()))
                .toList();
    }

    /**
     * Returns all {@link #revisions} of the records in the result, including revisions that are not rows themselves,
     * such as a value from before the period.
     */
    public List<Revision> revisionsOfAnswer() {
        NavigableSet<byte[]> resultKeys = keysOfAnswer();
        return revisions().stream()
                .filter(each -> resultKeys.contains(each.entry().key()))
                .toList();
    }

    private NavigableSet<byte[]> keysOfAnswer() {
        Answer answer = answer();
        if (answer == null) {
            // A valid file of whole histories has no entry outside its selection, so every key belongs to the result.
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

    /** Returns the revisions of all parts, sorted by key, and oldest first for each key. */
    public List<Revision> revisions() {
        return parts.stream()
                .flatMap(part -> part.revisions().stream())
                .sorted(Comparator.comparing(revision -> revision.entry().key(), Arrays::compareUnsigned))
                .toList();
    }

    /**
     * Returns a key's fingerprint for comparison by eye: the first 16 bytes of the SHA-256 of its published form, in
     * groups of four hex digits.
     */
    public static String fingerprint(VerifierKey key) {
        byte[] hash = EvidenceLineBuffer.sha256().digest(key.toString().getBytes(UTF_8));
        return HexFormat.of().formatHex(hash, 0, FINGERPRINT_BYTES).replaceAll("....(?=.)", "$0 ");
    }
}
