package io.blockdb.raft.recovery;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.raft.calls.WireCodec;
import java.util.List;

/**
 * A server's report of its generation, and of its verdicts against other generations. {@code WireCodec} encodes this
 * record, so its components must never change.
 *
 * @param generation the server's {@code Generation}; -1 if it belongs to no cluster
 * @param address its Raft address
 * @param now its time, in milliseconds since the Unix epoch
 * @param servingMillis {@link #BY_LEDGERS} in a current arbiter's report. Release 0.2 decides by how long a generation
 *     has served, and sends that time here
 * @param rivals the other generations of its ledger that are known to it
 */
public record GenerationReport(long generation, String address, long now, long servingMillis, List<Rival> rivals) {
    static final long BY_LEDGERS = -1;

    /**
     * Another generation of the same ledger.
     *
     * @param address the Raft address of one of the rival's servers
     * @param formedAt when the rival was formed, in milliseconds since the Unix epoch. Only release 0.2 reads it
     * @param verdict the reporting generation's verdict against the rival
     */
    public record Rival(long generation, String address, long formedAt, GenerationVerdict verdict) {
        Rival with(GenerationVerdict found) {
            return found.compareTo(verdict) > 0 ? new Rival(generation, address, formedAt, found) : this;
        }

        /**
         * Returns the message that explains why a member of generation {@code own} does not serve. Meaningful only if
         * the verdict forbids serving.
         */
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

    /**
     * Returns the opening sentence of every message about another generation, which has a member at {@code address}.
     */
    public static String introduce(String address) {
        return "another cluster has this ledger, with a member at " + address + ". ";
    }

    /**
     * Returns the sender's verdict against a generation, or {@code OPEN} if it has none. From release 0.2, only a
     * defeat or the operator's choice is accepted.
     */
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
