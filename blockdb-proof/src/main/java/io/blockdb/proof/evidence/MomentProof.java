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
 * The last block that each ledger has at a moment (LEDGER.md, section Point in time). An instance has the right form,
 * but {@link #verify} checks whether it is valid.
 *
 * @param ledgers in the order of the shards
 * @param late the ids of the transactions that are committed by then, and write to the table that was asked for
 *     afterwards
 * @param headers stand in for the receipts that the caller may not get
 */
public record MomentProof(List<Ledger> ledgers, List<String> late, List<Header> headers) {
    /** A closed cut of several shards may lack blocks that are up to this much earlier than its time. */
    public static final long SLACK_MICROS = 2_000_000;

    /**
     * The moment in one ledger.
     *
     * @param height the last block of the moment
     * @param checkpoint a signed note that covers every write that was answered before the request
     * @param block the receipt of some entry of that block, which shows its time; null if it is not shown
     * @param next the same for the following block; null if it is not shown, or if there is none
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
     * A block without any of its entries.
     *
     * @param header its header
     * @param path leads from there to the checkpoint of its ledger
     */
    public record Header(BlockHeader header, List<Hash> path) {
        /** What a valid receipt shows of its block. */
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

    /** Copies the lists. */
    public MomentProof {
        ledgers = List.copyOf(ledgers);
        late = List.copyOf(late);
        headers = List.copyOf(headers);
    }

    /** Evidence without further headers. */
    public MomentProof(List<Ledger> ledgers, List<String> late) {
        this(ledgers, late, List.of());
    }

    /**
     * Parses the answer of a server. Fields that it does not know are ignored, except in receipts.
     *
     * @param json UTF-8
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
     * Checks the checkpoints, and the times of the blocks that are shown. The caller compares the number of ledgers and
     * their heights with what it has asked for and with what it knew before.
     *
     * @param micros the time that was asked for, in microseconds since the Unix epoch; null if none was
     * @throws ProofException if the evidence is not valid, or shows that the heights are not those of the time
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

    /** The time of a block, by its receipt or else by its header. Null if neither is shown. */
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
