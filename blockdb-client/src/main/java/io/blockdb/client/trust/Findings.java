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
 * Accumulates the {@link Verdict} of one verified or proved call: the keys that signed its proofs, the heights that it
 * covers, and what remains unproved.
 *
 * <p>Threading: not thread-safe.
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

    /** Records the signers of a verified checkpoint on which the result depends. */
    void restsOn(Checkpoint checkpoint) {
        keys.addAll(trusted.signers(checkpoint));
    }

    /** Records that the result covers a ledger up to and including the block at {@code height}. */
    void reaches(LedgerId ledger, long height) {
        heights.merge(ledger, height, Math::max);
    }

    /** Adds the signers and caveats of another read on which this result depends. */
    void include(Verdict other) {
        keys.addAll(other.keys());
        unproved.addAll(other.unproved());
    }

    void leavesOpen(Verdict.Caveat caveat) {
        unproved.add(caveat);
        checkTimes();
    }

    /**
     * Makes an unproved block time an error instead of a caveat, as proved reads require. Throws at once if such a
     * caveat is already recorded.
     */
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
