package io.blockdb.proof.evidence;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TimeText;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.InclusionProof;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The proof of a point in time: it identifies the last block of each ledger in a snapshot (LEDGER.md, section Point in
 * time). An instance is only well-formed; use {@link #verify} to check that it is valid.
 *
 * @param ledgers the snapshot's position in each ledger, in shard order
 * @param late the ids of the <i>late</i> transactions: cross-shard transactions that commit within the snapshot, but
 *     whose writes to the queried table lie after it
 * @param headers block headers that replace the receipts which the caller is not permitted to see
 */
public record MomentProof(List<Ledger> ledgers, List<String> late, List<Header> headers) {
    /**
     * The tolerance for a cross-shard snapshot at a requested time, in microseconds. To be consistent across shards,
     * the snapshot may omit blocks whose timestamps lie within this interval before the requested time.
     */
    public static final long SLACK_MICROS = 2_000_000;

    /**
     * The position of a snapshot in one ledger.
     *
     * @param height the height of the snapshot's last block
     * @param checkpoint a signed note that covers every write that was acknowledged before the request
     * @param block the receipt of any entry of that block, which proves the block's timestamp; null if the server omits
     *     it
     * @param next such a receipt for the following block; null if the server omits it, or there is no following block
     */
    public record Ledger(
            long height,
            String checkpoint,
            @Nullable Receipt block,
            @Nullable Receipt next) {

        private static Ledger read(JsonReader reader) throws MalformedException {
            Long height = null;
            String checkpoint = null;
            Receipt block = null;
            Receipt next = null;
            for (String name = reader.firstName(); name != null; name = reader.nextName()) {
                switch (name) {
                    case "height" -> height = reader.number();
                    case "checkpoint" -> checkpoint = reader.string();
                    case "block" -> block = reader.acceptNull() ? null : reader.receipt();
                    case "next" -> next = reader.acceptNull() ? null : reader.receipt();
                    default -> reader.skipValue();
                }
            }
            return new Ledger(
                    JsonReader.required(height, "height"), JsonReader.required(checkpoint, "checkpoint"), block, next);
        }
    }

    /**
     * A block header with its inclusion proof, which proves the block's timestamp without disclosing any entry.
     *
     * @param header the block's header
     * @param path the Merkle path from the block to the root of its ledger's checkpoint
     */
    public record Header(BlockHeader header, List<Hash> path) {
        /** Extracts the block header and its Merkle path from a valid receipt. */
        public static Header of(Receipt receipt) {
            return new Header(receipt.blockHeader(), receipt.blockPath());
        }

        private static Header read(JsonReader reader) throws MalformedException {
            byte[] header = reader.field('{', "header").bytes();
            Header read = new Header(
                    BlockHeader.parse(header, 0, header.length),
                    reader.field(',', "block_path").hashes());
            reader.expect('}');
            return read;
        }
    }

    /** Creates a proof with immutable copies of the lists. */
    public MomentProof {
        ledgers = List.copyOf(ledgers);
        late = List.copyOf(late);
        headers = List.copyOf(headers);
    }

    /** Creates a proof without separate block headers. */
    public MomentProof(List<Ledger> ledgers, List<String> late) {
        this(ledgers, late, List.of());
    }

    /**
     * Parses the proof from a server's response. Unknown fields are ignored, except in receipts and headers.
     *
     * @param json the JSON text in UTF-8
     */
    public static MomentProof parse(byte[] json) throws MalformedException {
        JsonReader reader = JsonReader.of(json);
        List<Ledger> ledgers = null;
        List<String> late = null;
        List<Header> headers = List.of();
        for (String name = reader.firstName(); name != null; name = reader.nextName()) {
            switch (name) {
                case "ledgers" -> ledgers = reader.list(Ledger::read);
                case "late" -> late = reader.strings();
                case "headers" -> headers = reader.list(Header::read);
                default -> reader.skipValue();
            }
        }
        reader.end();
        return new MomentProof(JsonReader.required(ledgers, "ledgers"), JsonReader.required(late, "late"), headers);
    }

    /**
     * Checks the checkpoints, and the timestamps of the blocks that the proof includes. The caller must still compare
     * the number of ledgers and their heights with its request, and the checkpoints with those that it already trusts.
     *
     * @param micros the requested time, in microseconds since the Unix epoch; null if the request named no time
     * @throws ProofException if the proof is not valid, or shows that the heights do not correspond to the requested
     *     time
     */
    public ProvedMoment verify(Keyring keys, @Nullable Long micros) throws ProofException {
        require(!ledgers.isEmpty(), "it has no ledger");
        List<ProvedMoment.Ledger> proved = new ArrayList<>();
        Set<LedgerId> seen = new HashSet<>();
        for (Ledger ledger : ledgers) {
            Checkpoint checkpoint = checkpoint(ledger.checkpoint(), keys);
            LedgerId id = checkpoint.origin().ledgerId();
            require(seen.add(id), "it has ledger " + id + " twice");
            require(
                    ledger.height() < checkpoint.treeSize(),
                    "block " + ledger.height() + " is not in a ledger of " + checkpoint.treeSize() + " blocks");
            proved.add(verify(ledger, checkpoint, micros));
        }
        return new ProvedMoment(proved, late);
    }

    private static Checkpoint checkpoint(String note, Keyring keys) throws ProofException {
        try {
            Checkpoint checkpoint = Checkpoint.parse(note);
            keys.of(checkpoint.origin().ledgerId()).verify(checkpoint);
            return checkpoint;
        } catch (MalformedException e) {
            throw new ProofException(ProofException.Step.CHECKPOINT, e.getMessage());
        }
    }

    private ProvedMoment.Ledger verify(Ledger ledger, Checkpoint checkpoint, @Nullable Long micros)
            throws ProofException {
        long height = ledger.height();
        Long time = timeOf(ledger.block(), height, checkpoint);
        if (micros == null) {
            return new ProvedMoment.Ledger(checkpoint, height, false, time);
        }
        if (time != null) {
            require(
                    time <= micros || height == 0,
                    "block " + height + " is from " + TimeText.of(time) + ", later than the time that was asked for");
        }
        Long next = timeOf(ledger.next(), height + 1, checkpoint);
        if (next != null) {
            require(
                    next + (ledgers.size() > 1 ? SLACK_MICROS : 0) > micros,
                    "it ends with block " + height + ", but the next block is from " + TimeText.of(next)
                            + " and belongs to the time that was asked for");
        }
        boolean enclosed = time != null && (next != null || height + 1 == checkpoint.treeSize());
        return new ProvedMoment.Ledger(checkpoint, height, enclosed, time);
    }

    /**
     * Returns a block's verified timestamp in microseconds since the Unix epoch, from the receipt or else from
     * {@link #headers}. Returns null if the proof has neither a receipt nor a header for the block.
     */
    private @Nullable Long timeOf(@Nullable Receipt receipt, long height, Checkpoint checkpoint) throws ProofException {
        if (receipt != null) {
            ProvedEntry entry = ReceiptVerifier.verifyUnder(receipt, checkpoint);
            require(entry.height() == height, "expected the header of block " + height + ", found " + entry.height());
            return entry.timestamp();
        }
        for (Header shown : headers) {
            BlockHeader header = shown.header();
            if (header.height() == height
                    && header.ledgerId().equals(checkpoint.origin().ledgerId())) {
                require(
                        new InclusionProof(height, checkpoint.treeSize(), shown.path())
                                .proves(header.hash(), checkpoint.root()),
                        "the header of block " + height + " is not in its checkpoint");
                return header.timestamp();
            }
        }
        return null;
    }

    static void require(boolean holds, String problem) throws ProofException {
        if (!holds) {
            throw new ProofException(ProofException.Step.MOMENT, problem);
        }
    }
}
