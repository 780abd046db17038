package io.blockdb.raft.generations;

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
 * @param servingMillis how long its generation has served without a break; 0 if this server does not serve
 * @param rivals the other generations of its ledger that it knows
 */
public record GenerationReport(long generation, String address, long now, long servingMillis, List<Rival> rivals) {
    /**
     * Another generation.
     *
     * @param address the Raft address of the server that told of it
     * @param formedAt when it formed, by the clock of the server that has this record
     * @param verdict how the own generation stands against it
     */
    public record Rival(long generation, String address, long formedAt, GenerationVerdict verdict) {
        Rival with(GenerationVerdict found) {
            return found.compareTo(verdict) > 0 ? new Rival(generation, address, formedAt, found) : this;
        }

        /** Why a member does not serve, if the verdict forbids it. */
        public String reason() {
            String other = "another cluster has this ledger, with a member at " + address + ". ";
            return other
                    + switch (verdict) {
                        case DISPUTED ->
                            "Both have served since the newer one formed, so neither serves until you choose. ";
                        case REJECTED -> "The operator has chosen that one, so this member has stopped. ";
                        default ->
                            "That one was serving first, or has replaced a stopped majority. So this member has stopped. ";
                    }
                    + ForkRecords.ADVICE;
        }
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
