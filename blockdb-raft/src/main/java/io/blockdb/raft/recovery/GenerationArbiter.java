package io.blockdb.raft.recovery;

import io.blockdb.raft.recovery.GenerationReport.Rival;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Resolves split brain for one member: decides whether its generation continues when another generation of the same
 * ledger is found. The decision depends only on the client writes in the two ledgers after their fork:
 * <ul>
 *   <li>If the newer generation has none, the newer generation stops.
 *   <li>If it has some, and the older generation has none since the recovery, the older generation stops.
 *   <li>If both have some, neither serves until the operator chooses.
 * </ul>
 *
 * <p>The loser first pauses, and stops permanently only if a second comparison has the same result. The second
 * comparison thus sees any write that the loser committed during the first.
 *
 * <p>Threading: thread-safe. No method does I/O.
 */
public final class GenerationArbiter {
    /**
     * How many comparisons of the ledgers this generation must win before it reports the win to the losing generation.
     * The loser normally finds its defeat by itself. But it may run an older release, or be unable to connect to the
     * winner.
     */
    static final int WINS_TO_TELL = 10;

    private final long generation;
    private final String address;
    private final Map<Long, Rival> rivals = new TreeMap<>();
    private final Map<Long, Integer> wins = new HashMap<>();

    private volatile @Nullable Rival blockingRival;

    /**
     * Creates the arbiter for a generation, from its persisted verdicts.
     *
     * @param address this member's Raft address
     */
    public GenerationArbiter(GenerationFile known, String address) {
        this.generation = known.generation();
        this.address = address;
        known.rivals().forEach(this::merge);
    }

    public long generation() {
        return generation;
    }

    /** Returns the rival generation whose verdict forbids this member to serve, or null if there is none. */
    public @Nullable Rival obstacle() {
        return blockingRival;
    }

    /** Returns this generation's verdict against another generation, which is {@code OPEN} for an unknown one. */
    public synchronized GenerationVerdict verdict(long other) {
        Rival rival = rivals.get(other);
        return rival == null ? GenerationVerdict.OPEN : rival.verdict();
    }

    /**
     * Returns the report of this generation's verdicts, for sending to other servers.
     *
     * @param now this member's time, in milliseconds since the Unix epoch
     */
    public synchronized GenerationReport report(long now) {
        return new GenerationReport(
                generation, address, now, GenerationReport.BY_LEDGERS, List.copyOf(rivals.values()));
    }

    /**
     * Merges the verdicts from another server's report. Verdicts of a server in the same generation are adopted. A
     * rival generation's verdict against this one is inverted, so that its win becomes a loss.
     */
    public synchronized void hear(GenerationReport other) {
        if (other.generation() == generation) {
            other.rivals()
                    .forEach(rival -> merge(new Rival(
                            rival.generation(), rival.address(), rival.formedAt(), other.verdict(rival.generation()))));
        } else if (other.generation() >= 0) {
            GenerationVerdict verdict = other.verdict(generation).opposite();
            merge(new Rival(other.generation(), other.address(), other.generation(), verdict));
        }
    }

    /**
     * Updates the verdict against a known rival generation from a comparison of their ledgers.
     *
     * @param older the older generation's client writes after both the fork and the recovery
     * @param newer the newer generation's client writes after the fork
     * @param paused whether this generation's leaders had paused before the comparison
     */
    public synchronized void judge(long other, FoundWrites older, FoundWrites newer, boolean paused) {
        Rival rival = rivals.get(other);
        if (rival == null || newer == FoundWrites.UNKNOWN) {
            return;
        }
        boolean olderStops = newer == FoundWrites.SOME;
        boolean certain = !olderStops || older == FoundWrites.NONE;
        if (olderStops && older == FoundWrites.SOME) {
            merge(rival.with(GenerationVerdict.DISPUTED));
        } else if (olderStops == (generation < other)) {
            merge(rival.with(certain && paused ? GenerationVerdict.LOST : GenerationVerdict.REPLACED));
        } else if (certain && wins.merge(other, 1, Integer::sum) >= WINS_TO_TELL) {
            merge(rival.with(GenerationVerdict.WON));
        }
    }

    private void merge(Rival heard) {
        rivals.merge(heard.generation(), heard, (known, unused) -> known.with(heard.verdict()));
        blockingRival = rivals.values().stream()
                .filter(rival -> !rival.verdict().serves())
                .max(Comparator.comparing(Rival::verdict))
                .orElse(null);
    }
}
