package io.blockdb.evidence;

import static io.blockdb.evidence.EvidencePartChecker.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.InclusionProof;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.Cut;
import io.blockdb.service.ReadPoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The checked bounds line of one ledger's section (part) of an evidence file. It gives the range of blocks that the
 * part covers, the block headers that tie this range to the query's points in time, and the shard layout. Immutable.
 */
final class Bounds {
    /** The height of the period's first block. */
    final long start;

    /** The height after the period's last block. */
    final long end;

    /** The verified shard layout; null without shards. */
    final @Nullable ShardLayout layout;

    private final Evidence.Beginning beginning;
    private final Checkpoint head;
    private final Map<Long, Long> blockTimes = new HashMap<>();

    /** Reads the part's next line as its bounds, and checks them against the checkpoint and the query. */
    Bounds(EvidencePartChecker part, Evidence.Beginning beginning) throws MalformedException, ProofException {
        this.beginning = beginning;
        this.head = beginning.head();
        JsonReader json = new JsonReader(part.take());
        this.start = json.field('{', "start").number();
        this.end = json.field(',', "end").number();
        require(1 <= start && start <= end && end <= head.treeSize(), "the period is not within the checkpoint");
        headers(json.field(',', "headers"));
        this.layout = layout(part, json.field(',', "layout").acceptNull() ? null : json.receipt());
        EvidencePartChecker.end(json);
        EvidenceQuestion question = beginning.question();
        String from = question == null ? null : question.from();
        String to = question == null ? null : question.to();
        require(
                from == null ? start == 1 : isBound(from, start),
                "the period begins with block " + start + ", which is not what the question says");
        // In format version 4, the writer chooses where a period without an end bound ends, because the totals that
        // prove the period lie in later blocks. The verdict states the resulting date.
        require(
                (to == null && beginning.tellsOfBreaks()) || isBound(to, end),
                "the period ends with block " + (end - 1) + ", which is not what the question says");
        blockTimes.forEach(part.coverage::dated);
    }

    /**
     * Returns the heights of the block headers that the file must include: the blocks on both sides of each bound of
     * the period, as far as the checkpoint covers them.
     */
    static List<Long> headerHeights(long start, long end, Checkpoint head) {
        return Stream.of(start - 1, start, end - 1, end)
                .distinct()
                .filter(height -> height < head.treeSize())
                .toList();
    }

    private void headers(JsonReader json) throws MalformedException, ProofException {
        for (long height : headerHeights(start, end, head)) {
            json.expect(blockTimes.isEmpty() ? '[' : ',');
            byte[] bytes = json.field('{', "header").bytes();
            BlockHeader header = BlockHeader.parse(bytes, 0, bytes.length);
            InclusionProof path = new InclusionProof(
                    height, head.treeSize(), json.field(',', "block_path").hashes());
            json.expect('}');
            require(
                    header.height() == height
                            && header.ledgerId().equals(head.origin().ledgerId())
                            && path.proves(header.hash(), head.root()),
                    "the header of block " + height + " is not in the checkpoint");
            blockTimes.put(height, header.timestamp());
        }
        json.expect(']');
    }

    long timeOf(long height) {
        return Objects.requireNonNull(blockTimes.get(height));
    }

    private boolean isBound(@Nullable String moment, long bound) {
        ReadPoint point = EvidenceQuestion.point(moment);
        Cut cut = point.cut();
        Long time = point.micros();
        if (cut != null) {
            return cut.heights().size() == beginning.shards() && cut.height(beginning.shard()) + 1 == bound;
        }
        boolean last = bound == head.treeSize();
        return time == null ? last : (bound == 1 || timeOf(bound - 1) <= time) && (last || timeOf(bound) > time);
    }

    private @Nullable ShardLayout layout(EvidencePartChecker part, @Nullable Receipt receipt)
            throws MalformedException, ProofException {
        if (receipt == null) {
            require(beginning.shards() == 1, "the layout of the shards is missing");
            return null;
        }
        ShardLayout proved = ShardLayout.parse(
                Objects.requireNonNull(part.systemEntry(receipt, ShardLayout.TABLE, ShardLayout.KEY.getBytes(UTF_8))
                        .value()));
        require(
                proved.count() == beginning.shards()
                        && proved.ledger(beginning.shard()).equals(head.origin().ledgerId()),
                "the layout has other shards than the file");
        return proved;
    }
}
