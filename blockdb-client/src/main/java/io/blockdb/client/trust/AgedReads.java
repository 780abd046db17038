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
 * Proved gets that accept a state of some age. Now and then one of them reads the present. The others demand a state
 * that is at least as new as that one, so they need no new signature. This machine measures the age, not the server.
 *
 * <p>Threading: any thread.
 */
public final class AgedReads {
    private final TrustedDatabase trusted;
    private final Map<Part, Present> newest = new ConcurrentHashMap<>();

    /** The part of a table that one ledger holds. */
    private record Part(TableName table, LedgerId ledger) {}

    /**
     * A read of the present.
     *
     * @param begun {@link System#nanoTime} before its request
     * @param renewed whether a call has begun to replace it
     */
    private record Present(long begun, long blocks, AtomicBoolean renewed) {}

    AgedReads(TrustedDatabase trusted) {
        this.trusted = trusted;
    }

    /** @param now decides what has expired */
    public Optional<ProvedRevision> get(TableName table, byte[] key, Duration age, Instant now) {
        long begun = System.nanoTime();
        long nanos = TimeUnit.NANOSECONDS.convert(age);
        StateQuestion question = StateQuestion.key(table, key);
        Part part = new Part(table, trusted.ledgerOf(table, key));
        Present known = newest.get(part);
        // One call renews the state after half of the age, so that the others go on meanwhile.
        boolean aged = known != null
                && begun - known.begun < nanos
                && (begun - known.begun < nanos / 2 || known.renewed.getAndSet(true));
        StateRead read = new StateRead(
                trusted, known != null && aged ? question.atLeast(known.blocks) : question, AsOf.NOW, now, null, aged);
        long blocks = read.verdict().heights().getOrDefault(part.ledger, -1L) + 1;
        if (!aged) {
            newest.merge(
                    part,
                    new Present(begun, blocks, new AtomicBoolean()),
                    (one, other) -> one.begun - other.begun > 0 ? one : other);
        }
        return read.first();
    }
}
