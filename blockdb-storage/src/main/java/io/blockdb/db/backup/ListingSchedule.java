package io.blockdb.db.backup;

import io.blockdb.db.backup.PackListing.Span;
import io.blockdb.db.copies.BucketPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Decides which pack files the writer lists, so that the cost of a listing does not grow with the backup. A small
 * backup is always listed completely. For a large one, each listing covers the interim pack files and the newest final
 * ones, and each scrubbing round adds a slice of the others. The slices cover all pack files within a day.
 *
 * <p>An added slice stays in every listing until the superseded values objects in it have been deleted.
 *
 * <p>Confined to the maintenance thread.
 */
final class ListingSchedule {
    /**
     * The time in which the scrubbing rounds together list all pack files. It leaves an hour of the day for handling
     * what the listings find.
     */
    private static final Duration PERIOD = Duration.ofHours(23);

    /**
     * How long after a change of writer each round lists all pack files, because a late upload of the former writer may
     * bring back an erased value.
     */
    private static final Duration AFTER_NEW_WRITER = Duration.ofDays(1);

    /**
     * Every listing includes the newest final pack files. Their number is {@link BucketPolicy#listedPacks} divided by
     * this constant.
     */
    private static final int NEWEST_DIVISOR = 10;

    /**
     * The most ranges of pack files that are listed separately. More would take more requests than a complete listing.
     */
    private static final int SPANS_MAX = 16;

    private final BucketObjects objects;
    private final BucketPolicy policy;
    private final Countdown newWriter;
    private final List<Span> addedSpans = new ArrayList<>();
    private boolean listAll = true;
    private Instant lastRound = Instant.EPOCH;

    /** The step number at which the next slice of pack files begins. */
    private long nextStep;

    ListingSchedule(BucketObjects objects, BucketPolicy policy) {
        this.objects = objects;
        this.policy = policy;
        this.newWriter = new Countdown(policy.clock());
    }

    /** Records that another writer may have modified the bucket, which forces complete listings for a day. */
    void writerChanged() {
        newWriter.start(AFTER_NEW_WRITER);
        addAll();
    }

    void addAll() {
        listAll = true;
    }

    /** Makes the following listings include a pack file, because its objects may have changed. */
    void add(PackRange range, PackCatalog known) {
        if (!next(known).covers(range)) {
            add(new Span(range.from(), range.from() + 1, 1));
        }
    }

    private void add(Span span) {
        if (addedSpans.size() < SPANS_MAX) {
            addedSpans.add(span);
        } else {
            addAll();
        }
    }

    /**
     * Adds the next slice of pack files to the listings. Its size is proportional to the time since the previous round.
     */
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

    /** Returns the distinct first step numbers of the final pack files, in ascending order. */
    private static long[] finalStarts(PackCatalog known) {
        return known.all().stream()
                .filter(range -> !range.interim())
                .mapToLong(PackRange::from)
                .sorted()
                .distinct()
                .toArray();
    }

    /**
     * Drops the ranges of pack files that were added to the listings. Call this method after the superseded values
     * objects in those ranges have been deleted.
     */
    void cleaned() {
        listAll = false;
        addedSpans.clear();
    }

    /** Returns the listing to perform now, given the pack files known so far. */
    PackListing next(PackCatalog known) {
        if (listAll || known.all().size() <= policy.listedPacks()) {
            return new PackListing(objects, null);
        }
        long[] starts = finalStarts(known);
        int newest = policy.listedPacks() / NEWEST_DIVISOR;
        long from = starts.length <= newest ? 0 : starts[starts.length - newest - 1];
        for (PackRange range : known.live()) {
            // Also list the final pack file that a merge may create. It would begin at the same step as an interim pack
            // file.
            from = range.interim() ? Math.min(from, range.from()) : from;
        }
        List<Span> spans = new ArrayList<>(addedSpans);
        spans.add(new Span(from, Long.MAX_VALUE, newest));
        return new PackListing(objects, spans);
    }
}
