package io.blockdb.sstable;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Caches verified and decompressed pages of all SSTables of a database, by file number and offset. The size limit
 * includes the overhead of a page.
 *
 * <p>The CLOCK algorithm decides which page to evict. A hand moves around a ring of pages, skips a page once if it was
 * read since the hand last passed it, and evicts it otherwise. Unlike LRU, a hit only writes a flag, so reads take no
 * lock. Pages that are read only once are evicted before those that are read again.
 *
 * <p>A full cache {@linkplain #admits admits} only a few of the pages that it lacks. A page that is read often
 * soon gets in. Random reads of a large index then leave its filters in the cache, and make little garbage.
 *
 * <p>The pages are distributed over segments by hash. Each segment has its own lock, hand and share of the size. Only
 * adding a page takes the lock. A page larger than a segment's share is not cached.
 *
 * <p>Threading: any thread.
 */
public final class PageCache {
    private static final int SEGMENTS_MAX = 16;
    /** Minimum size of a segment, so that it can hold a page with a large value. */
    private static final long SEGMENT_BYTES_MIN = 4 << 20;

    /** A full cache admits one of this many pages. */
    private static final int MISSES_PER_ADMISSION = 16;

    /** A segment with less free memory is full. An index page takes about this much. */
    private static final int FREE_BYTES_MIN = 12 << 10;

    /** Above the file numbers of one database. */
    private static final int FILE_NUMBER_BITS = 40;

    private final Segment[] segments;
    private final AtomicLong capacityBytes;
    private final Consumer<PageCache> onClose;
    private final AtomicLong databases;
    /** Which of the databases that share the memory this is, in the upper bits. */
    private final long database;

    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();

    /** Creates an empty cache with this size in bytes. With size 0 it caches nothing. */
    public PageCache(long capacityBytes) {
        this(capacityBytes, closed -> {});
    }

    /** @param onClose receives this cache when it is closed */
    PageCache(long capacityBytes, Consumer<PageCache> onClose) {
        if (capacityBytes < 0) {
            throw new IllegalArgumentException("capacity is negative: " + capacityBytes);
        }
        this.capacityBytes = new AtomicLong(capacityBytes);
        this.onClose = onClose;
        int count = 1;
        while (count < SEGMENTS_MAX && capacityBytes / (count * 2L) >= SEGMENT_BYTES_MIN) {
            count *= 2;
        }
        segments = new Segment[count];
        for (int i = 0; i < count; i++) {
            segments[i] = new Segment(capacityBytes / count);
        }
        databases = new AtomicLong();
        database = 0;
    }

    private PageCache(PageCache shared) {
        this.segments = shared.segments;
        this.capacityBytes = shared.capacityBytes;
        this.onClose = closed -> {};
        this.databases = shared.databases;
        this.database = databases.incrementAndGet() << FILE_NUMBER_BITS;
    }

    /** A cache for the files of another database, in the same memory. Hits and misses are counted separately. */
    public PageCache forAnotherDatabase() {
        return new PageCache(this);
    }

    /** The number that the pages of a file have in the shared memory. */
    long numberOf(long fileNumber) {
        return database | fileNumber;
    }

    /** The page at an offset of a file, or null if it is not cached. */
    @Nullable
    SstablePage get(long fileNumber, long offset) {
        long number = numberOf(fileNumber);
        int hash = hash(number, offset);
        SstablePage page = segment(hash).get(number, offset, hash);
        (page == null ? misses : hits).increment();
        return page;
    }

    /** The page at a place in an array of shortcuts, or null. It may be cached nevertheless. */
    @Nullable
    SstablePage get(@Nullable SstablePage[] shortcuts, int shortcut) {
        // A race is harmless: the content of a page is final, and an evicted page stays valid.
        SstablePage page = shortcuts[shortcut];
        if (page != null) {
            if (!page.read) {
                page.read = true;
            }
            hits.increment();
        }
        return page;
    }

    /**
     * As {@link #get(Page[], int)}, the bytes of many pages; null for those that are not there. It counts the hits at
     * the end, because the processor finishes all reads before it counts.
     */
    byte[][] bytesOf(@Nullable SstablePage[] shortcuts, int[] places) {
        byte[][] bytes = new byte[places.length][];
        int found = 0;
        for (int i = 0; i < places.length; i++) {
            SstablePage page = shortcuts[places[i]];
            if (page != null) {
                if (!page.read) {
                    page.read = true;
                }
                bytes[i] = page.bytes();
                found++;
            }
        }
        hits.add(found);
        return bytes;
    }

    /** Whether a reader should add the missing page at an offset of a file. Otherwise it uses the page once. */
    boolean admits(long fileNumber, long offset) {
        return segment(hash(numberOf(fileNumber), offset)).admits();
    }

    /**
     * Adds a page, if it fits and no other thread has added it. While it is cached, it is also at a place in an array
     * of shortcuts, and no longer at an earlier such place.
     *
     * @return the cached page, or the given one if it was not cached
     */
    SstablePage put(SstablePage page, @Nullable SstablePage[] shortcuts, int shortcut) {
        int hash = hash(page.fileNumber, page.offset);
        return segment(hash).put(page, hash, shortcuts, shortcut);
    }

    /** Removes the pages of a file that nobody reads any more. */
    public void evict(long fileNumber) {
        for (Segment segment : segments) {
            segment.evict(page -> page.fileNumber == numberOf(fileNumber));
        }
    }

    /** Forgets all pages of this database. */
    public void clear() {
        for (Segment segment : segments) {
            segment.evict(page -> page.fileNumber >> FILE_NUMBER_BITS == database >> FILE_NUMBER_BITS);
        }
    }

    /** Forgets all pages of this database, and returns its share to the {@link PageCacheBudget} if it has one. */
    void close() {
        clear();
        onClose.accept(this);
    }

    /** Sets the size in bytes, and evicts the pages that no longer fit. The number of segments and buckets stays. */
    void resize(long bytes) {
        if (capacityBytes.getAndSet(bytes) != bytes) {
            for (Segment segment : segments) {
                segment.resize(bytes / segments.length);
            }
        }
    }

    /** Number of lookups that found their page. */
    public long hits() {
        return hits.sum();
    }

    /** Number of lookups that did not find their page. */
    public long misses() {
        return misses.sum();
    }

    /** Maximum size of the cache in bytes. */
    public long capacityBytes() {
        return capacityBytes.get();
    }

    /** Current size of the cache in bytes. */
    public long bytes() {
        long sum = 0;
        for (Segment segment : segments) {
            sum += segment.bytes();
        }
        return sum;
    }

    private Segment segment(int hash) {
        return segments[(hash >>> 27) & (segments.length - 1)];
    }

    private static int hash(long fileNumber, long offset) {
        long mixed = (fileNumber * 0x9E3779B97F4A7C15L + offset) * 0xC2B2AE3D27D4EB4FL;
        mixed = (mixed ^ (mixed >>> 29)) * 0x165667B19E3779F9L;
        return (int) (mixed >>> 32);
    }

    private static final class Segment {
        /** Changed only under the lock. */
        private volatile long capacity;

        private final AtomicReferenceArray<@Nullable SstablePage> buckets;

        /** Changed only under the lock. */
        private final AtomicLong bytes = new AtomicLong();

        @GuardedBy("this")
        private @Nullable SstablePage hand;

        /** How many pages asked to enter while it was full. A race can only let another page in. */
        private int candidates;

        Segment(long capacity) {
            this.capacity = capacity;
            long wanted = Math.min(1 << 22, Math.max(16, capacity / 2048));
            this.buckets = new AtomicReferenceArray<>(Integer.highestOneBit((int) wanted));
        }

        @Nullable
        SstablePage get(long fileNumber, long offset, int hash) {
            for (SstablePage page = buckets.get(bucket(hash)); page != null; page = page.nextInChain) {
                if (page.offset == offset && page.fileNumber == fileNumber) {
                    if (!page.read) {
                        page.read = true;
                    }
                    return page;
                }
            }
            return null;
        }

        synchronized SstablePage put(SstablePage added, int hash, @Nullable SstablePage[] shortcuts, int shortcut) {
            if (added.memoryBytes() > capacity) {
                return added;
            }
            SstablePage there = get(added.fileNumber, added.offset, hash);
            SstablePage page = there == null ? add(added, hash) : there;
            removeShortcut(page);
            page.shortcuts = shortcuts;
            page.shortcut = shortcut;
            shortcuts[shortcut] = page;
            return page;
        }

        synchronized void resize(long bytesMax) {
            capacity = bytesMax;
            while (bytes() > bytesMax) {
                makeRoom();
            }
        }

        private static void removeShortcut(SstablePage page) {
            if (page.shortcuts != null) {
                page.shortcuts[page.shortcut] = null;
                page.shortcuts = null;
            }
        }

        @GuardedBy("this")
        private SstablePage add(SstablePage added, int hash) {
            while (bytes() + added.memoryBytes() > capacity) {
                makeRoom();
            }
            int bucket = bucket(hash);
            added.nextInChain = buckets.get(bucket);
            buckets.set(bucket, added);
            bytes.addAndGet(added.memoryBytes());
            SstablePage at = hand;
            if (at == null) {
                hand = added;
            } else {
                // Directly behind the hand, so that the hand reaches it last.
                added.before = at.before;
                added.behind = at;
                at.before.behind = added;
                at.before = added;
            }
            return added;
        }

        @GuardedBy("this")
        private void makeRoom() {
            SstablePage at = hand;
            if (at == null) {
                throw new AssertionError("the cache is empty, but " + bytes + " bytes are counted");
            }
            while (at.read) {
                at.read = false;
                at = at.behind;
            }
            hand = at;
            remove(at);
        }

        synchronized void evict(Predicate<SstablePage> unwanted) {
            SstablePage start = hand;
            if (start == null) {
                return;
            }
            // Go around once. The end is determined first, because removed pages leave the ring.
            SstablePage last = start.before;
            SstablePage at = start;
            boolean more = true;
            while (more) {
                more = at != last;
                SstablePage behind = at.behind;
                if (unwanted.test(at)) {
                    remove(at);
                }
                at = behind;
            }
        }

        @GuardedBy("this")
        private void remove(SstablePage gone) {
            int bucket = bucket(hash(gone.fileNumber, gone.offset));
            SstablePage previous = null;
            SstablePage next = buckets.get(bucket);
            while (next != gone && next != null) {
                previous = next;
                next = next.nextInChain;
            }
            if (previous == null) {
                buckets.set(bucket, gone.nextInChain);
            } else {
                previous.nextInChain = gone.nextInChain;
            }
            removeShortcut(gone);
            bytes.addAndGet(-gone.memoryBytes());
            if (hand == gone) {
                hand = gone.behind == gone ? null : gone.behind;
            }
            gone.before.behind = gone.behind;
            gone.behind.before = gone.before;
            // A reader may keep this page for a long time. With its links it would also keep every page evicted after
            // it.
            gone.before = gone;
            gone.behind = gone;
        }

        private int bucket(int hash) {
            return hash & (buckets.length() - 1);
        }

        boolean admits() {
            // The count is hashed, or a loop over some pages could always meet the same one.
            return capacity - bytes() >= FREE_BYTES_MIN || hash(0, candidates++) % MISSES_PER_ADMISSION == 0;
        }

        long bytes() {
            return bytes.get();
        }
    }
}
