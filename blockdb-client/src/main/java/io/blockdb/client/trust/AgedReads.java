package io.blockdb.client.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.client.AsOf;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.StateQuestion;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Proved gets with bounded staleness. Periodically, one get reads the current state and records its block count. Until
 * that count is older than the permitted age, other gets accept any state with at least that many blocks, so the server
 * need not sign a new state. The age is measured by this machine's monotonic clock, not by the server.
 *
 * <p>Threading: thread-safe.
 */
public final class AgedReads {
    private final TrustedDatabase trusted;
    private final Map<Part, Present> latestFreshReads = new ConcurrentHashMap<>();

    /** Identifies the portion of a table that one ledger holds. */
    private record Part(TableName table, LedgerId ledger) {}

    /**
     * The result of the latest get that read the current state.
     *
     * @param begun the value of {@link System#nanoTime} before its request was sent
     * @param blocks the block count of the state that it proved
     * @param renewed whether another get has started to refresh this result
     */
    private record Present(long begun, long blocks, AtomicBoolean renewed) {}

    AgedReads(TrustedDatabase trusted) {
        this.trusted = trusted;
    }

    /**
     * Returns the proved newest revision of a key, or empty if the key is absent.
     *
     * @param age the maximum permitted staleness of the result
     * @param now the time at which expiry is evaluated
     */
    public Optional<ProvedRevision> get(TableName table, byte[] key, Duration age, Instant now) {
        long begun = System.nanoTime();
        long nanos = TimeUnit.NANOSECONDS.convert(age);
        StateQuestion question = StateQuestion.key(table, key);
        Part part = new Part(table, trusted.ledgerOf(table, key));
        Present known = latestFreshReads.get(part);
        // After half of the permitted age, one call refreshes the state, while the others keep using the cached block
        // count.
        boolean acceptsStale = known != null
                && begun - known.begun < nanos
                && (begun - known.begun < nanos / 2 || known.renewed.getAndSet(true));
        StateRead read = new StateRead(
                trusted,
                known != null && acceptsStale ? question.atLeast(known.blocks) : question,
                AsOf.NOW,
                now,
                null,
                acceptsStale);
        long blocks = read.verdict().heights().getOrDefault(part.ledger, -1L) + 1;
        if (!acceptsStale) {
            latestFreshReads.merge(
                    part,
                    new Present(begun, blocks, new AtomicBoolean()),
                    (one, other) -> one.begun - other.begun > 0 ? one : other);
        }
        return read.first();
    }
}
