package io.blockdb.db.growth;

import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Hits;
import io.blockdb.db.Query;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.ProvedFixture;
import io.blockdb.proof.StateQuestion;
import java.io.IOException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** A database in which each tenant has a table that is proved, has an index, and erases its values after a month. */
final class Tenants {
    static final Duration PERIOD = Duration.ofDays(30);

    private static final Set<String> SCANNING_DUTIES = Set.of("field_indexes", "proofs");

    private final int count;
    private final int textLength;
    private final Random random = new Random(1);
    private int records;

    Tenants(int count, int textLength) {
        this.textLength = textLength;
        this.count = count;
    }

    static TableName table(int tenant) {
        return TableName.of("tenant" + tenant);
    }

    /** Every second tenant gets a unique index, for which its writes wait. */
    void create(BlockDb db) throws IOException {
        for (int tenant = 0; tenant < count; tenant++) {
            db.createTable(table(tenant), TablePolicy.VERSIONED, true);
            Commit unused = tenant % 2 == 0
                    ? db.createIndex(table(tenant), "by_number", "number", "")
                    : db.createUniqueIndex(table(tenant), "by_number", "number", "");
            db.provedTables().set(table(tenant), true, "");
            db.retention().eraseAfter(table(tenant), PERIOD, "");
        }
    }

    /** Gives each tenant some more records, in batches that have one record for each of some tenants. */
    void write(BlockDb db, int added, int tenantsInBatch) throws IOException {
        for (int end = records + added; records < end; records++) {
            for (int first = 0; first < count; first += tenantsInBatch) {
                WriteBatch batch = new WriteBatch();
                for (int tenant = first; tenant < Math.min(count, first + tenantsInBatch); tenant++) {
                    batch.put(
                            table(tenant),
                            bytes("k" + records),
                            bytes("{\"number\":" + records + ",\"text\":\"" + text() + "\"}"));
                }
                db.write(batch);
            }
        }
    }

    /** Random, so that the ledger cannot compress it. */
    private String text() {
        byte[] bytes = new byte[textLength * 3 / 4];
        random.nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    /** The number of records of all tenants. */
    long records() {
        return (long) records * count;
    }

    /** Waits until the background has given the indexes and the proofs all but the last entries. */
    static void awaitScans(BlockDb db) {
        await(
                "the indexes and the proofs follow the ledger",
                Duration.ofMinutes(3),
                db::duties,
                duties -> duties.stream()
                        .filter(duty -> SCANNING_DUTIES.contains(duty.name()))
                        .allMatch(duty -> duty.lastSuccess() > 0 && duty.behind() >= 0 && duty.behind() <= 1000));
    }

    /** Checks that each tenant's index finds its newest record, and that a proof has all its records. */
    void assertAnswers(BlockDb db) throws IOException {
        for (int tenant = 0; tenant < count; tenant++) {
            Query newest = Query.of(table(tenant)).where("number = " + (records - 1));
            Hits hits = db.snapshot().search(newest.counting());
            assertEquals(List.of(1L, "by_number"), List.of(hits.count(), hits.index()));
            assertEquals(
                    records,
                    ProvedFixture.answer(db, StateQuestion.prefix(table(tenant), ProvedFixture.NONE), 1000)
                            .size());
        }
    }
}
