package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.client.UnprovedException;
import io.blockdb.client.Verdict;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.VerifierKey;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Collects the verdict of one call.
 *
 * <p>Threading: one thread at a time.
 */
final class Findings {
    private final TrustedDatabase trusted;
    private final Set<VerifierKey> keys;
    private final Map<LedgerId, Long> heights = new HashMap<>();
    private final Set<Verdict.Caveat> unproved = EnumSet.noneOf(Verdict.Caveat.class);
    private boolean demandsTimes;

    Findings(TrustedDatabase trusted) {
        this.trusted = trusted;
        this.keys = new LinkedHashSet<>(trusted.layoutSigners());
    }

    /** The result rests on a checkpoint that was checked. */
    void restsOn(Checkpoint checkpoint) {
        keys.addAll(trusted.signers(checkpoint));
    }

    /** The result is about a ledger up to a block. */
    void reaches(LedgerId ledger, long height) {
        heights.merge(ledger, height, Math::max);
    }

    /** The result rests on that of another read. */
    void include(Verdict other) {
        keys.addAll(other.keys());
        unproved.addAll(other.unproved());
    }

    void leavesOpen(Verdict.Caveat caveat) {
        unproved.add(caveat);
        checkTimes();
    }

    /** The caller has asked for a proof. So a time that is only the source's word is an error, and no caveat. */
    void demandTimes() {
        demandsTimes = true;
        checkTimes();
    }

    private void checkTimes() {
        if (demandsTimes && (unproved.contains(Verdict.Caveat.TIME) || unproved.contains(Verdict.Caveat.EXPIRY))) {
            throw UnprovedException.of(
                    "the server does not show the headers that prove the time of a block: upgrade the server",
                    "",
                    null);
        }
    }

    Verdict verdict() {
        Map<LedgerId, Long> ordered = new LinkedHashMap<>();
        trusted.all().stream().filter(heights::containsKey).forEach(id -> ordered.put(id, heights.get(id)));
        return new Verdict(
                List.copyOf(keys), Collections.unmodifiableMap(ordered), Collections.unmodifiableSet(unproved));
    }
}
