package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Hits;
import io.blockdb.db.Operation;
import io.blockdb.db.Query;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Indexes and constraints with {@code :timestamp} or a Unix time. {@code FindVectorsTest} covers the formats. */
class TimeConversionsTest {
    private static final TableName LOG = TableName.of("log");

    private BlockDb db;

    @BeforeEach
    void open() throws IOException {
        db = BlockDb.open(Workload.ROOT, Workload.options(new MemoryFileSystem(), 1));
        db.createTable(LOG, TablePolicy.VERSIONED, false);
    }

    @AfterEach
    void verifyAndClose() throws IOException {
        try (BlockDb closing = db) {
            assertTrue(closing.verify((done, total, blocks) -> {}).valid());
        }
    }

    private int level() throws IOException {
        return FeatureVersionTable.parse(db.get(SystemTables.FORMAT, FeatureVersionTable.KEY));
    }

    private void put(String key, String time) throws IOException {
        db.put(LOG, key.getBytes(UTF_8), ("{\"at\":" + time.replace('\'', '"') + "}").getBytes(UTF_8));
    }

    private void refuses(Reason reason, String time) {
        assertEquals(
                reason,
                assertThrows(RefusedException.class, () -> put("x", time)).reason());
    }

    private static List<String> keys(Hits found) {
        return found.hits().stream().map(hit -> new String(hit.key(), UTF_8)).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            at:time > 2026-03-01                    | 9
            at = 'b:timestamp'                      | 9
            "it's:epoch_s" = 'it''s:epoch_s'        | 9
            at:TIMESTAMP > 2026-03-01               | 12
            at:epoch_ms is not empty                | 12
            "it's" = 1 or at:epoch_ns > 2026-03-01  | 12
            """)
    void aConstraintRaisesTheLevelOnlyIfOlderReleasesCannotParseIt(String condition, int level) throws IOException {
        db.setRule(LOG, condition, "");
        assertEquals(level, level());
    }

    @Test
    void replicasRejectADefinitionBelowItsLevel() throws IOException {
        List<Operation> definitions = List.of(
                new Operation.CreateIndex(LOG, "i", "at:epoch_s", false),
                new Operation.SetRule(LOG, "at:timestamp > 2026-03-01"));
        try (EngineFixture engine = EngineFixture.founded()) {
            engine.commits(
                    new Ask().operation(new Operation.RaiseLevel(11, "w")).create("log", TablePolicy.VERSIONED, false));
            for (Operation definition : definitions) {
                engine.refuses(Reason.LEVEL_CONFLICT, List.of(0), new Ask().operation(definition));
            }
            engine.commits(new Ask().operation(new Operation.RaiseLevel(12, "w")));
            for (Operation definition : definitions) {
                engine.commits(new Ask().operation(definition));
            }
        }
    }

    @Test
    void eachConversionHasItsOwnIndex() throws IOException {
        db.createIndex(LOG, "iso", "at:time", "");
        put("a", "'2026-03-01T12:34:56+0000'");
        put("b", "'2026-03-01T10:00:00Z'");
        put("c", "'Sun Mar  1 11:00:00 2026'");
        put("d", "1772368496000");
        put("e", "'1772323200000'");
        put("f", "1772323199999");
        assertEquals(
                List.of("b", "c", "a"), keys(db.snapshot().search(Query.of(LOG).order("at:timestamp"))));
        assertEquals(3, level());

        db.createIndex(LOG, "any", "at:timestamp", "");
        db.createIndex(LOG, "millis", "at:epoch_ms:desc", "");
        assertEquals(12, level());
        assertFinds("at:time", "iso", "b");
        assertFinds("at:timestamp", "any", "b", "c", "a");
        assertFinds("at:epoch_ms", "millis", "e", "d");
    }

    private void assertFinds(String field, String index, String... keys) throws IOException {
        Query query = Query.of(LOG).where(field + " = 2026-03-01").order(field);
        Hits found = db.snapshot().search(query);
        assertEquals(index, found.index());
        assertEquals(List.of(keys), keys(found));
        assertEquals(List.of(keys), keys(db.snapshot().search(query.withoutIndex())));
    }

    @Test
    void aUniqueIndexComparesInstants() throws IOException {
        db.createUniqueIndex(LOG, "iso", "at:time", "");
        put("a", "'2026-03-01T12:34:56+0000'");
        put("b", "'2026-03-01T12:34:56+0000'");

        TableName other = TableName.of("other");
        db.createTable(other, TablePolicy.VERSIONED, false);
        db.createUniqueIndex(other, "any", "at:timestamp", "");
        db.put(other, new byte[] {1}, "{\"at\":\"2026-03-01T13:34:56+0100\"}".getBytes(UTF_8));
        RefusedException duplicate = assertThrows(
                RefusedException.class,
                () -> db.put(other, new byte[] {2}, "{\"at\":\"Sun Mar 1 12:34:56 2026\"}".getBytes(UTF_8)));
        assertEquals(Reason.DUPLICATE_VALUE, duplicate.reason());
    }

    @Test
    void aConstraintAcceptsWhatItsConversionReads() throws IOException {
        db.setRule(LOG, "at:time >= 2026-03-01", "");
        refuses(Reason.RULE_VIOLATED, "'2026-03-01T12:34:56+0000'");
        db.setRule(LOG, "at:timestamp >= 2026-03-01", "");
        put("a", "'2026-03-01T12:34:56+0000'");
        refuses(Reason.RULE_VIOLATED, "'2026-03-01T00:34:56+0100'");
        db.setRule(LOG, "at:epoch_s >= 2026-03-01", "");
        put("b", "1772368496");
        refuses(Reason.RULE_VIOLATED, "1772368496000");
    }
}
