package io.blockdb.db.diff;

import io.blockdb.access.Principal;
import io.blockdb.base.Author;
import io.blockdb.db.Activity;
import io.blockdb.db.ActivityEntry;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.state.BlockInfoCache;
import io.blockdb.db.state.PrincipalReader;
import io.blockdb.db.state.ReadView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the audit trail of a snapshot, for a program that embeds the database. No permissions are checked. */
public record SnapshotActivity(ReadView view, BlockInfoCache blocks) {
    /**
     * The format of a page cursor: the ledger id, the period's first sequence, and the number of its entries that are
     * still unread.
     */
    private static final Pattern CURSOR = Pattern.compile("([0-9a-f]+)_([0-9]{1,18})_([0-9]{1,18})");

    /**
     * Returns the first page of the entries from the sequence {@code start} to the end of the snapshot, newest first.
     */
    public Activity since(long start, ActivityQuery query) throws IOException {
        if (start > view.entries()) {
            throw new IllegalArgumentException(
                    "the period ends before it begins: 'from' must be the earlier point in time");
        }
        return page(start, view.entries() - start, query);
    }

    /**
     * Returns the page that a cursor from an earlier page points to.
     *
     * @param first the lowest sequence that may be listed, even if the cursor was tampered with
     */
    public Activity after(String cursor, long first, ActivityQuery query) throws IOException {
        Matcher parts = CURSOR.matcher(cursor);
        if (parts.matches() && parts.group(1).equals(String.valueOf(view.state().ledgerId()))) {
            long start = Long.parseLong(parts.group(2));
            long end = start + Long.parseLong(parts.group(3));
            if (end <= view.entries()) {
                long from = Math.min(end, Math.max(start, first));
                return page(from, end - from, query);
            }
        }
        throw new IllegalArgumentException(
                "this cursor is not from the activity of this snapshot or an earlier one: start again without a cursor");
    }

    private Activity page(long start, long remaining, ActivityQuery query) throws IOException {
        AuthorSearch author = AuthorSearch.resolve(query.authors(), () -> PrincipalReader.list(view), id -> true);
        List<String> warnings = new ArrayList<>(author.warnings());
        ActivityPage page = new ActivityScan(view, blocks, query.by(author.authors()))
                .run(
                        new ActivityScan.Bound(start, Map.of()),
                        new ActivityScan.Bound(view.entries(), Map.of()),
                        remaining,
                        warnings::add);
        List<ActivityEntry> entries = new ArrayList<>();
        for (ActivityPage.Row row : page.rows()) {
            String recorded = row.event().author();
            Principal writer = PrincipalReader.find(view, Author.parse(recorded).principal());
            entries.add(row.toEntry(writer == null ? Map.of() : Map.of(recorded, writer.name())));
        }
        String next = page.remaining() == 0 ? null : view.state().ledgerId() + "_" + start + "_" + page.remaining();
        return new Activity(
                List.copyOf(entries), next, page.gaps().gaps(), SearchSummary.of(query, author), List.copyOf(warnings));
    }
}
