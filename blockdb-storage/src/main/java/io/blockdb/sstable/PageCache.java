package io.blockdb.sstable;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.codec.Dictionary;
import io.blockdb.memory.Cache;
import io.blockdb.memory.CachePool;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Caches verified and decompressed SSTable pages by file number and offset, like LevelDB's block cache. The size limit
 * includes the overhead of each page.
 *
 * <p>Eviction uses the CLOCK algorithm. A hand moves around a ring of pages, skips a page once if it was read since the
 * hand last passed it, and evicts it otherwise. Unlike with LRU, a hit only sets a flag, so reads take no lock. Pages
 * that are read only once are evicted before those that are read again.
 *
 * <p>A full cache {@linkplain #admits admits} only a small fraction of the missed pages. So random reads of a large
 * index do not evict its Bloom filters, and create little garbage. A page that is read often still gets in soon.
 *
 * <p>A cached page is also stored in a <i>shortcut</i>: a slot in an array of its parent page or, for a filter chunk,
 * of its SSTable. Readers get the page from there without a hash lookup, and eviction clears the slot.
 *
 * <p>The pages are sharded into segments by hash. Each segment has its own lock, hand and share of the capacity.
 * Lookups never take that lock. A page larger than a segment's share is not cached.
 *
 * <p>The decoders of the files' dictionaries are cached beside the pages, but in the {@link CachePool}, so that they
 * stay in memory even if no pages do.
 *
 * <p>Threading: thread-safe.
 */
public final class PageCache {
    private static final int SEGMENTS_MAX = 16;
    /** Minimum size of a segment, so that it can hold a page with a large value. */
    private static final long SEGMENT_BYTES_MIN = 4 << 20;

    /** A full cache admits one in this many missed pages. */
    private static final int MISSES_PER_ADMISSION = 16;

    /** The free bytes below which a segment counts as full: about the size of an index page in memory. */
    private static final int FREE_BYTES_MIN = 12 << 10;

    /**
     * The low bits of a cache-wide file number, which hold the SSTable's own number. The bits above them identify the
     * database.
     */
    private static final int FILE_NUMBER_BITS = 40;

    private final Segment[] segments;
    private final AtomicLong capacityBytes;
    private final Consumer<PageCache> onClose;
    private final AtomicLong databases;
    /** This database's id among those that share the cache, shifted left by {@link #FILE_NUMBER_BITS}. */
    private final long database;

    private final Cache<DictionaryId, Dictionary> dictionaries = new Cache<>(CachePool.PROCESS, Long.MAX_VALUE);

    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();

    /** Creates an empty cache with this size in bytes. With size 0 it caches nothing. */
    public PageCache(long capacityBytes) {
        this(capacityBytes, closed -> {});
    }

    /**
     * Creates an empty cache with this capacity in bytes.
     *
     * @param onClose receives this cache when it is closed
     */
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

    /**
     * Returns a view of this cache for another database's files. It shares the capacity, and has its own file numbers
     * and hit counters.
     */
    public PageCache forAnotherDatabase() {
        return new PageCache(this);
    }

    /**
     * Returns the cache-wide number of one of this database's SSTables, which is unique among all databases that share
     * the cache.
     */
    long numberOf(long fileNumber) {
        return database | fileNumber;
    }

    /** Returns the cache of this database's dictionaries. */
    Cache<DictionaryId, Dictionary> dictionaries() {
        return dictionaries;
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

    /**
     * Returns the page in a shortcut slot, and marks it as used. Returns null if the slot is empty, although the page
     * may still be cached.
     */
    @Nullable
    SstablePage get(@Nullable SstablePage[] shortcuts, int shortcut) {
        // A race with eviction is harmless: a page's content is final, and stays valid after its eviction.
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
     * Returns the bytes of the pages in several shortcut slots, with null for each empty slot. Hits are counted once at
     * the end, because the counter's atomic update would keep the CPU from overlapping the reads.
     */
    byte[][] bytesOf(@Nullable SstablePage[] shortcuts, int[] slots) {
        byte[][] bytes = new byte[slots.length][];
        int found = 0;
        for (int i = 0; i < slots.length; i++) {
            SstablePage page = shortcuts[slots[i]];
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

    /**
     * Returns whether a reader should add a missed page to the cache. If not, the reader uses the page once and
     * discards it.
     */
    boolean admits(long fileNumber, long offset) {
        return segment(hash(numberOf(fileNumber), offset)).admits();
    }

    /**
     * Adds a page, unless it is too large or another thread has added it. While the page is cached, it is also stored
     * in {@code shortcuts[shortcut]}, which replaces any earlier shortcut to it.
     *
     * @return the cached page, or the given one if it was not cached
     */
    SstablePage put(SstablePage page, @Nullable SstablePage[] shortcuts, int shortcut) {
        int hash = hash(page.fileNumber, page.offset);
        return segment(hash).put(page, hash, shortcuts, shortcut);
    }

    /** Evicts all pages of an SSTable that is no longer read. */
    public void evict(long fileNumber) {
        for (Segment segment : segments) {
            segment.evict(page -> page.fileNumber == numberOf(fileNumber));
        }
    }

    /** Evicts all pages of this database. */
    public void clear() {
        for (Segment segment : segments) {
            segment.evict(page -> page.fileNumber >> FILE_NUMBER_BITS == database >> FILE_NUMBER_BITS);
        }
    }

    /**
     * Evicts all pages and dictionaries of this database, and returns the cache's share to the {@link PageCacheBudget}
     * if it came from there.
     */
    void close() {
        clear();
        dictionaries.close();
        onClose.accept(this);
    }

    /**
     * Sets the capacity in bytes, and evicts the pages that no longer fit. The numbers of segments and hash buckets do
     * not change.
     */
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
        /** The segment's capacity in bytes. Changed only under the segment's lock. */
        private volatile long capacity;

        private final AtomicReferenceArray<@Nullable SstablePage> buckets;

        /** The total size of the segment's pages. Changed only under the segment's lock. */
        private final AtomicLong bytes = new AtomicLong();

        @GuardedBy("this")
        private @Nullable SstablePage hand;

        /**
         * The number of missed pages that were offered while the segment was full. It is not synchronised, because a
         * race only changes which page is admitted.
         */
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
                evictOne();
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
                evictOne();
            }
            int bucket = bucket(hash);
            added.nextInChain = buckets.get(bucket);
            buckets.set(bucket, added);
            bytes.addAndGet(added.memoryBytes());
            SstablePage at = hand;
            if (at == null) {
                hand = added;
            } else {
                // Insert the page just before the hand in the ring, so that the hand reaches it last.
                added.before = at.before;
                added.behind = at;
                at.before.behind = added;
                at.before = added;
            }
            return added;
        }

        @GuardedBy("this")
        private void evictOne() {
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
            // Go around the ring once. Determine the end first, because removed pages leave the ring.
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
            // Clear the ring links. A reader may keep this page for a long time, and through them would keep every page
            // that is evicted later.
            gone.before = gone;
            gone.behind = gone;
        }

        private int bucket(int hash) {
            return hash & (buckets.length() - 1);
        }

        boolean admits() {
            // Hash the counter, because with a fixed period, a loop over several pages could always offer the same page
            // for admission.
            return capacity - bytes() >= FREE_BYTES_MIN || hash(0, candidates++) % MISSES_PER_ADMISSION == 0;
        }

        long bytes() {
            return bytes.get();
        }
    }
}
