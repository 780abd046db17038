package io.blockdb.cli.prove;

import io.blockdb.cli.output.Cancellation;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The records that have changed in a period.
 *
 * @param count how many there are
 * @param cover the smallest selection that has them all
 */
record ChangedRecords(long count, EvidenceSelection cover) {
    /** Finds those of a selection. */
    static ChangedRecords find(
            EvidenceSelection within, @Nullable ReadPoint from, StoreSnapshot to, Cancellation cancellation)
            throws IOException {
        DiffQuery query =
                DiffQuery.of(within.table()).range(within.range()).keysOnly().limit(Query.LIMIT_MAX);
        byte[] first = within.key();
        byte[] last = first;
        long count = 0;
        ReadPoint start = from;
        do {
            cancellation.check();
            DiffResult result = to.diff(start, query);
            for (RecordChange change : result.page().changes()) {
                last = change.key();
                first = count++ == 0 ? last : first;
            }
            start = result.start();
            query = query.after(result.page().next());
        } while (query.position() != null);
        int common = count < 2 ? first.length : Arrays.mismatch(first, last);
        // The report shows the prefix, so it must not end inside a character of UTF-8.
        while (count > 1 && common > within.key().length && (last[common] & 0xc0) == 0x80) {
            common--;
        }
        return new ChangedRecords(
                count, new EvidenceSelection(within.table(), count == 1, Arrays.copyOf(first, common)));
    }
}
