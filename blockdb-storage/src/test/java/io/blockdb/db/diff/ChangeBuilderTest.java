package io.blockdb.db.diff;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.ChangeBuilder;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RecordChange.Event;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.TotalsBuilder;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The rules for revisions that come from elsewhere, as the receipts of a client do. */
class ChangeBuilderTest {
    /** Its sequence is also its time and its number. */
    private record Written(long sequence, boolean isDelete, long expiresAt) implements ChangeBuilder.LazyRevision {
        @Override
        public boolean matches() {
            return true;
        }

        @Override
        public ChangeBuilder.LazyEvent written(Kind kind) {
            return () -> new Event(kind, sequence, sequence, "");
        }

        @Override
        public RecordChange.Value value() {
            byte[] json = ("{\"n\":" + sequence + "}").getBytes(UTF_8);
            return new RecordChange.Value(sequence, 0, sequence, "", expiresAt, -1, json.length, json);
        }
    }

    private static RecordChange afterAnExpiry(Written next) throws IOException {
        ChangeBuilder<Written> change = new ChangeBuilder<>(DiffQuery.of(TableName.DEFAULT), 2, 9);
        change.add(next, true, null);
        change.add(new Written(1, false, 5), false, null);
        assertTrue(change.end());
        return change.build(new byte[1]);
    }

    /** Blocks stay dated ahead after a clock was corrected, so a delete can seem to follow the expiry of its key. */
    @Test
    void aKeyThatWasDeletedHadNotExpired() throws IOException {
        RecordChange deleted = afterAnExpiry(new Written(7, true, 0));
        RecordChange renewed = afterAnExpiry(new Written(7, false, 0));
        TotalsBuilder totals = new TotalsBuilder("n");
        List.of(deleted, renewed).forEach(totals::add);

        assertEquals(List.of(new Event(Kind.DELETED, 7, 7, "")), deleted.events());
        assertEquals(List.of(new Event(Kind.EXPIRED, 1, 5, ""), new Event(Kind.ADDED, 7, 7, "")), renewed.events());
        assertEquals(
                List.of(new DiffTotals.Sum("n", new BigDecimal(2), new BigDecimal(7), 0)),
                totals.build().sums());
    }
}
