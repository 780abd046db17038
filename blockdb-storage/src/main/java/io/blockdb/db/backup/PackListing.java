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
 * Lists the objects of all packs, or of some. It proves nothing about the packs that it does not {@link #covers cover}.
 *
 * <p>Threading: any thread.
 *
 * @param spans the final packs to list beside all interim packs; null for all
 */
record PackListing(BucketObjects objects, @Nullable List<Span> spans) {
    /** A few names less than one request returns, so that the name after them still fits. */
    private static final int PAGE = BucketObjects.PAGE - 10;

    /**
     * The final packs whose first step is at least {@code from}, and below {@code to}.
     *
     * @param packs about how many they are
     */
    record Span(long from, long to, int packs) {
        boolean has(PackRange range) {
            return from <= range.from() && range.from() < to;
        }
    }

    /** One page of a listing. */
    private interface Page<T> {
        List<T> get(String prefix, String after, int names) throws IOException;
    }

    boolean covers(PackRange range) {
        return spans == null || range.interim() || spans.stream().anyMatch(span -> span.has(range));
    }

    /** @param prefix {@link PackRange#PACKS} or {@link PackRange#VALUES} */
    List<String> currentNames(String prefix) throws IOException {
        return list(prefix, objects::names, name -> name);
    }

    /** @param prefix {@link PackRange#PACKS} or {@link PackRange#VALUES} */
    List<Version> versions(String prefix) throws IOException {
        return list(prefix, objects::versions, Version::name);
    }

    private <T> List<T> list(String prefix, Page<T> page, Function<T, String> nameOf) throws IOException {
        if (spans == null) {
            return page.get(prefix, "", Integer.MAX_VALUE);
        }
        // Spans may overlap.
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

    /** A name directly before those of the packs that begin with a step. */
    private static String before(String folder, long step) {
        return String.format(Locale.ROOT, "%s%016d", folder, step);
    }
}
