package io.blockdb.raft.generations;

import io.blockdb.raft.generations.GenerationReport.Rival;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides for one member whether its generation goes on when it meets another. Only the older generation knows when it has
 * served, so its members judge, and those of the newer one accept the verdict:
 *
 * <ul>
 *   <li>It has served since before the newer one formed, and still does: it wins.
 *   <li>A majority of its members has not served since then: it loses.
 *   <li>Otherwise neither serves until the operator chooses.
 * </ul>
 *
 * <p>A running member compares durations, so the clocks of the two sides may differ. Only for the time before its start
 * does it compare their dates. All times are milliseconds.
 *
 * <p>Threading: any thread. No method waits for a disk.
 */
public final class GenerationArbiter {
    /** A shorter time without a leader, such as an election, is no break in the service. */
    static final long BREAK_MILLIS = 30_000;

    private static final long NEVER = Long.MIN_VALUE / 2;

    private final long generation;
    private final String address;
    private final LongSupplier date;
    private final LongSupplier steady;
    private final long servedBeforeStart;
    private final Map<Long, Rival> rivals = new TreeMap<>();

    // These two are times of the steady clock.
    private long servingSince = NEVER;
    private long servedAt = NEVER;
    private boolean serving;

    private volatile @Nullable Rival obstacle;

    /**
     * @param address this member's Raft address
     * @param date the time since the Unix epoch
     * @param steady a clock that never jumps
     */
    public GenerationArbiter(GenerationFile known, String address, LongSupplier date, LongSupplier steady) {
        this.generation = known.generation();
        this.servedBeforeStart = known.servedAt();
        this.address = address;
        this.date = date;
        this.steady = steady;
        known.rivals().forEach(this::merge);
        judge();
    }

    public long generation() {
        return generation;
    }

    /** The generation because of which this member must not serve, or null. */
    public @Nullable Rival obstacle() {
        return obstacle;
    }

    /** Notes whether this member has caught up and has a leader now. Called every second, and before {@link #hear}. */
    public synchronized void observe(boolean hasLeader) {
        long now = steady.getAsLong();
        serving = hasLeader;
        if (hasLeader && obstacle == null) {
            servingSince = now - servedAt > BREAK_MILLIS ? now : servingSince;
            servedAt = now;
        }
        judge();
    }

    public synchronized GenerationReport report() {
        long served = serving && obstacle == null ? servedAt - servingSince : 0;
        return new GenerationReport(generation, address, date.getAsLong(), served, List.copyOf(rivals.values()));
    }

    /** Takes the report of any server of this ledger. */
    public synchronized void hear(GenerationReport other) {
        long offset = date.getAsLong() - other.now();
        if (other.generation() == generation) {
            if (serving && obstacle == null) { // So the service outlasts a restart of one member after the other.
                servingSince = Math.min(servingSince, steady.getAsLong() - other.servingMillis());
            }
            other.rivals()
                    .forEach(rival -> merge(new Rival(
                            rival.generation(), rival.address(), rival.formedAt() + offset, rival.verdict())));
        } else if (other.generation() >= 0) {
            long formedAt = Math.min(other.generation(), other.now()) + offset;
            merge(new Rival(
                    other.generation(),
                    other.address(),
                    formedAt,
                    verdict(other, generation).opposite()));
        }
        judge();
    }

    /**
     * Makes a replacement final if a majority confirms it. One member cannot know that the others have stopped too.
     *
     * @param others the reports of other members, which {@link #hear} has had
     * @param members the size of the cluster
     */
    public synchronized void count(List<GenerationReport> others, int members) {
        Rival rival = obstacle;
        if (rival != null && rival.verdict() == GenerationVerdict.REPLACED && members > 0) {
            long stopped = 1
                    + others.stream()
                            .filter(other -> other.generation() == generation
                                    && verdict(other, rival.generation()) == GenerationVerdict.REPLACED)
                            .count();
            if (2 * stopped > members) {
                merge(rival.with(GenerationVerdict.LOST));
                judge();
            }
        }
    }

    private static GenerationVerdict verdict(GenerationReport report, long against) {
        return report.rivals().stream()
                .filter(rival -> rival.generation() == against)
                .map(Rival::verdict)
                .findAny()
                .orElse(GenerationVerdict.OPEN);
    }

    private void merge(Rival heard) {
        rivals.merge(heard.generation(), heard, (known, unused) -> known.with(heard.verdict()));
    }

    private void judge() {
        rivals.replaceAll((other, rival) -> other > generation ? rival.with(evidence(rival)) : rival);
        obstacle = rivals.values().stream()
                .filter(rival -> !rival.verdict().serves())
                .max(Comparator.comparing(Rival::verdict))
                .orElse(null);
    }

    private GenerationVerdict evidence(Rival newer) {
        long now = steady.getAsLong();
        long formed = now - Math.max(0, date.getAsLong() - newer.formedAt());
        // A member that serves at this moment has served since the forming, however recent that is.
        if (servedAt < formed && !(serving && obstacle == null)) {
            return servedBeforeStart < newer.generation() ? GenerationVerdict.REPLACED : GenerationVerdict.DISPUTED;
        }
        if (servingSince > formed || now - servedAt > BREAK_MILLIS) {
            return GenerationVerdict.DISPUTED;
        }
        if (serving) {
            return GenerationVerdict.WON;
        }
        // The election may still end in time. But this member has served, so it confirms no replacement.
        return newer.verdict() == GenerationVerdict.OPEN ? GenerationVerdict.OPEN : GenerationVerdict.DISPUTED;
    }
}
