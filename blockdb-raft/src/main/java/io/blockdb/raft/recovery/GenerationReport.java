package io.blockdb.raft.recovery;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.raft.calls.WireCodec;
import java.util.List;

/**
 * What a server tells others of its generation. {@code WireCodec} encodes it, so it never changes.
 *
 * @param generation as {@code Generation.of}; -1 if the server belongs to none
 * @param address its Raft address
 * @param now its clock, in milliseconds since the Unix epoch
 * @param servingMillis {@link #BY_LEDGERS}. Release 0.2 decides by how long a generation has served, and sends that
 *     here
 * @param rivals the other generations of its ledger that it knows
 */
public record GenerationReport(long generation, String address, long now, long servingMillis, List<Rival> rivals) {
    static final long BY_LEDGERS = -1;

    /**
     * Another generation.
     *
     * @param address the Raft address of the server that told of it
     * @param formedAt when it formed. Only release 0.2 reads it
     * @param verdict how the own generation stands against it
     */
    public record Rival(long generation, String address, long formedAt, GenerationVerdict verdict) {
        Rival with(GenerationVerdict found) {
            return found.compareTo(verdict) > 0 ? new Rival(generation, address, formedAt, found) : this;
        }

        /** Why a member of a generation does not serve, if the verdict forbids it. */
        public String reason(long own) {
            String facts = own < generation
                    ? "That one has replaced this cluster, and has taken writes. "
                    : "That one still works, and this cluster has not taken its place. ";
            return introduce(address)
                    + switch (verdict) {
                        case DISPUTED ->
                            "Both have taken writes since the recovery, so neither serves until you choose. ";
                        case REJECTED -> "The operator has chosen that one, so this member has stopped. ";
                        case REPLACED -> facts + "So this member pauses until all shards of both are compared. ";
                        default -> facts + "So this member has stopped. ";
                    }
                    + ForkRecords.ADVICE;
        }
    }

    /** The beginning of each message about another generation. */
    public static String introduce(String address) {
        return "another cluster has this ledger, with a member at " + address + ". ";
    }

    /** How the sender stands against a generation. Of release 0.2 only a defeat or the operator's choice counts. */
    public GenerationVerdict verdict(long against) {
        return rivals.stream()
                .filter(rival -> rival.generation() == against)
                .map(Rival::verdict)
                .filter(found -> servingMillis == BY_LEDGERS || found.isDefeat() || found == GenerationVerdict.CHOSEN)
                .findAny()
                .orElse(GenerationVerdict.OPEN);
    }

    public byte[] encode() {
        ByteWriter out = new ByteWriter(128);
        WireCodec.write(out, GenerationReport.class, this);
        return out.toBytes();
    }

    public static GenerationReport decode(String from, byte[] bytes) throws CorruptionException {
        ByteReader in = new ByteReader(from, 0, bytes, 0, bytes.length);
        if (WireCodec.read(in, GenerationReport.class) instanceof GenerationReport report) {
            return report;
        }
        throw in.corrupt(0, "expected the report of a generation");
    }
}
