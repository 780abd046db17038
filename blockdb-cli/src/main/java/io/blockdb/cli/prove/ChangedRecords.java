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
 * A summary of the records that changed in a period.
 *
 * @param count the number of changed records
 * @param cover the narrowest selection, one key or a key prefix, that includes all of them
 */
record ChangedRecords(long count, EvidenceSelection cover) {
    /**
     * Finds the records in a selection that changed between two points in time, by paging through a keys-only diff.
     *
     * @param from the start of the period; null for the start of the ledger
     */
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
        // The report prints the prefix, so shorten it until it ends at a UTF-8 character boundary.
        while (count > 1 && common > within.key().length && (last[common] & 0xc0) == 0x80) {
            common--;
        }
        return new ChangedRecords(
                count, new EvidenceSelection(within.table(), count == 1, Arrays.copyOf(first, common)));
    }
}
