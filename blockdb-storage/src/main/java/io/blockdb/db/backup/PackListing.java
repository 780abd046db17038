package io.blockdb.db.backup;

import io.blockdb.bucket.Bucket.Version;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lists the objects of all pack files, or of selected ranges. The result says nothing about pack files that the listing
 * does not {@link #covers cover}.
 *
 * <p>Thread-safe.
 *
 * @param spans the ranges of final pack files to list in addition to all interim ones; null to list everything
 */
record PackListing(BucketObjects objects, @Nullable List<Span> spans) {
    /**
     * The most names requested at once. It is slightly less than one response holds, so that the following name, which
     * ends the listing, still fits.
     */
    private static final int PAGE = BucketObjects.PAGE - 10;

    /**
     * The final pack files whose first step number is at least {@code from}, and below {@code to}.
     *
     * @param packs their approximate number
     */
    record Span(long from, long to, int packs) {
        boolean has(PackRange range) {
            return from <= range.from() && range.from() < to;
        }
    }

    /** Fetches one page of a listing. */
    private interface Page<T> {
        List<T> get(String prefix, String after, int names) throws IOException;
    }

    boolean covers(PackRange range) {
        return spans == null || range.interim() || spans.stream().anyMatch(span -> span.has(range));
    }

    /**
     * Lists the names of the current objects of the covered pack files.
     *
     * @param prefix {@link PackRange#PACKS} for blocks, or {@link PackRange#VALUES} for erasable values
     */
    List<String> currentNames(String prefix) throws IOException {
        return list(prefix, objects::names, name -> name);
    }

    /**
     * Lists all object versions of the covered pack files.
     *
     * @param prefix {@link PackRange#PACKS} for blocks, or {@link PackRange#VALUES} for erasable values
     */
    List<Version> versions(String prefix) throws IOException {
        return list(prefix, objects::versions, Version::name);
    }

    private <T> List<T> list(String prefix, Page<T> page, Function<T, String> nameOf) throws IOException {
        if (spans == null) {
            return page.get(prefix, "", Integer.MAX_VALUE);
        }
        // A set removes the duplicates from overlapping spans.
        Set<T> found = new LinkedHashSet<>(page.get(prefix + "interim/", "", Integer.MAX_VALUE));
        String folder = prefix + "final/";
        for (Span span : spans) {
            String after = before(folder, span.from());
            if (span.to() == Long.MAX_VALUE) {
                found.addAll(page.get(folder, after, Integer.MAX_VALUE));
                continue;
            }
            String end = before(folder, span.to());
            while (after.compareTo(end) < 0) {
                List<T> some = page.get(folder, after, Math.min(PAGE, span.packs() + 1));
                some.stream()
                        .filter(each -> nameOf.apply(each).compareTo(end) < 0)
                        .forEach(found::add);
                after = some.isEmpty() ? end : nameOf.apply(some.get(some.size() - 1));
            }
        }
        return List.copyOf(found);
    }

    /** Returns a name that sorts directly before those of the pack files whose first step is {@code step}. */
    private static String before(String folder, long step) {
        return String.format(Locale.ROOT, "%s%016d", folder, step);
    }
}
