package io.blockdb.raft.recovery;

import io.blockdb.raft.recovery.GenerationReport.Rival;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides for one member whether its generation goes on when it meets another. It decides only from what the two
 * ledgers hold after their fork:
 *
 * <ul>
 *   <li>The newer generation has no client's write: it stops.
 *   <li>It has one, and the older has none from after the recovery: the older stops.
 *   <li>Both have one: neither serves until the operator chooses.
 * </ul>
 *
 * <p>The loser first pauses, and gives up only if a second comparison has the same result. So a write that slips in
 * between stops both sides.
 *
 * <p>Threading: any thread. No method waits for a disk.
 */
public final class GenerationArbiter {
    /**
     * After so many comparisons the winner tells the loser, which may run an older release or be unable to call back.
     */
    static final int WINS_TO_TELL = 10;

    private final long generation;
    private final String address;
    private final Map<Long, Rival> rivals = new TreeMap<>();
    private final Map<Long, Integer> wins = new HashMap<>();

    private volatile @Nullable Rival obstacle;

    /** @param address this member's Raft address */
    public GenerationArbiter(GenerationFile known, String address) {
        this.generation = known.generation();
        this.address = address;
        known.rivals().forEach(this::merge);
    }

    public long generation() {
        return generation;
    }

    /** The generation because of which this member must not serve, or null. */
    public @Nullable Rival obstacle() {
        return obstacle;
    }

    /** How this generation stands against another one. */
    public synchronized GenerationVerdict verdict(long other) {
        Rival rival = rivals.get(other);
        return rival == null ? GenerationVerdict.OPEN : rival.verdict();
    }

    /** @param now this member's time, in milliseconds since the Unix epoch */
    public synchronized GenerationReport report(long now) {
        return new GenerationReport(
                generation, address, now, GenerationReport.BY_LEDGERS, List.copyOf(rivals.values()));
    }

    /** Takes the report of any server of this ledger. */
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
     * Takes the result of a comparison with a generation that this member has heard of.
     *
     * @param older what the older one has written after the fork and after the recovery
     * @param newer what the newer one has written after the fork
     * @param paused whether the leaders of this generation had paused before the comparison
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
        obstacle = rivals.values().stream()
                .filter(rival -> !rival.verdict().serves())
                .max(Comparator.comparing(Rival::verdict))
                .orElse(null);
    }
}
