package io.blockdb.db.backup;

import io.blockdb.db.backup.PackListing.Span;
import io.blockdb.db.copies.BucketPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Decides which packs the writer lists. A small backup is always listed whole. Of a large one, each listing has the
 * interim packs and the newest final ones, and each round adds a slice of the others. The slices cover all packs within
 * a day.
 *
 * <p>What a round has added stays in all listings until the replaced values in it are deleted.
 *
 * <p>Threading: one thread.
 */
final class ListingSchedule {
    /** The slices cover all packs in this time. It leaves an hour of the day for the work on what they show. */
    private static final Duration PERIOD = Duration.ofHours(23);

    /**
     * For so long after a change of the writer, each round lists all. The former one may upload an erased value late.
     */
    private static final Duration AFTER_NEW_WRITER = Duration.ofDays(1);

    /** The newest final packs that every listing has are this part of {@link BucketPolicy#listedPacks}. */
    private static final int NEWEST_SHARE = 10;

    /** More spans take more requests than listing all. */
    private static final int SPANS_MAX = 16;

    private final BucketObjects objects;
    private final BucketPolicy policy;
    private final Countdown newWriter;
    private final List<Span> added = new ArrayList<>();
    private boolean all = true;
    private Instant lastRound = Instant.EPOCH;

    /** The step at which the next slice begins. */
    private long nextStep;

    ListingSchedule(BucketObjects objects, BucketPolicy policy) {
        this.objects = objects;
        this.policy = policy;
        this.newWriter = new Countdown(policy.clock());
    }

    /** Another writer may have been at work. */
    void writerChanged() {
        newWriter.start(AFTER_NEW_WRITER);
        addAll();
    }

    void addAll() {
        all = true;
    }

    /** Adds a pack whose objects may have changed. */
    void add(PackRange range, PackCatalog known) {
        if (!next(known).covers(range)) {
            add(new Span(range.from(), range.from() + 1, 1));
        }
    }

    private void add(Span span) {
        if (added.size() < SPANS_MAX) {
            added.add(span);
        } else {
            addAll();
        }
    }

    /** Adds the slice whose turn has come since the last round. */
    void beginRound(PackCatalog known) {
        Instant now = policy.clock().instant();
        long elapsed = Duration.between(lastRound, now).toSeconds();
        lastRound = now;
        if (!newWriter.hasEnded() || elapsed < 0 || elapsed >= PERIOD.toSeconds()) {
            addAll();
            return;
        }
        long[] starts = finalStarts(known);
        int packs = (int) (starts.length * elapsed / PERIOD.toSeconds()) + 1;
        long from = nextStep;
        long to = LongStream.of(starts)
                .filter(start -> start >= from)
                .skip(packs)
                .findFirst()
                .orElse(Long.MAX_VALUE);
        add(new Span(from, to, packs));
        nextStep = to == Long.MAX_VALUE ? 0 : to;
    }

    /** The first steps of the final packs, in order and each once. */
    private static long[] finalStarts(PackCatalog known) {
        return known.all().stream()
                .filter(range -> !range.interim())
                .mapToLong(PackRange::from)
                .sorted()
                .distinct()
                .toArray();
    }

    /** The replaced values of all packs that were added are deleted. */
    void cleaned() {
        all = false;
        added.clear();
    }

    /** What to list now. */
    PackListing next(PackCatalog known) {
        if (all || known.all().size() <= policy.listedPacks()) {
            return new PackListing(objects, null);
        }
        long[] starts = finalStarts(known);
        int newest = policy.listedPacks() / NEWEST_SHARE;
        long from = starts.length <= newest ? 0 : starts[starts.length - newest - 1];
        for (PackRange range : known.live()) {
            // A merge makes a final pack that begins with an interim one.
            from = range.interim() ? Math.min(from, range.from()) : from;
        }
        List<Span> spans = new ArrayList<>(added);
        spans.add(new Span(from, Long.MAX_VALUE, newest));
        return new PackListing(objects, spans);
    }
}
