package io.blockdb.cli.backend.remote;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.PendingCount;
import io.blockdb.cli.backend.ServerTexts;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Makes a server record a table's totals (its counts of entries and keys), and fetches a table's recording gaps. Both
 * work indirectly, by requesting an evidence file for a diff whose result is empty.
 */
public record RemotePeriods(RemoteDatabase server) {
    /** The smallest key, in base64. Used as both bounds, it selects an empty key range. */
    private static final String KEY = "AA==";

    /**
     * Makes each shard record a proved table's current totals (its counts of entries and keys) in the shard's ledger,
     * as far as the server and the caller's permissions allow.
     */
    public void recordTotals(TableName table) throws IOException {
        ReadPoint now = ReadPoint.NOW.cut(server.now().cut());
        byte[] unused = evidence(table, now, now, Map.of(), true);
    }

    /**
     * Fetches a table's source, watermark and recording gaps for a period. Returns null if the server's release is too
     * old to report them.
     *
     * @param to the period's end, which must have block heights. A time alone could make the server add a block
     */
    public @Nullable Recording recording(TableName table, @Nullable ReadPoint from, ReadPoint to) throws IOException {
        byte[] file = evidence(table, from, to, Map.of("from_key", KEY, "to_key", KEY), false);
        try {
            return file == null
                    ? null
                    : EvidenceChecker.checkWithOwnKeys(EvidencePage.open(file).data())
                            .recording();
        } catch (MalformedException | ProofException e) {
            throw new IOException("the server's evidence of recording gaps is not valid: " + e.getMessage(), e);
        }
    }

    /** Fetches the evidence file for a diff of a table. Returns null if the server runs release 0.4.0 or older. */
    private byte @Nullable [] evidence(
            TableName table, @Nullable ReadPoint from, ReadPoint to, Map<String, String> filters, boolean complete)
            throws IOException {
        Map<String, @Nullable String> question = new TreeMap<>(filters);
        question.put("question", "diff");
        question.put("from", from == null ? null : from.text());
        question.put("to", to.text());
        try {
            return PendingCount.repeat(() -> server.send(ProofCalls.evidence(table, question, complete, true)));
        } catch (CallException e) {
            ApiProblem problem = e.problem();
            if (problem != null && (problem.isUnknownRoute() || ServerTexts.saysVersionIsUnknown(e))) {
                return null;
            }
            throw e;
        }
    }
}
