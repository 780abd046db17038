package io.blockdb.system.contract;

import static io.blockdb.db.RetentionRule.period;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.Hold;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.results.TableCreation;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.TableDefinitions;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** What every {@link Store} does with the calls that a program repeats at each start. */
public abstract class RepeatedSetUpContract {
    /** The store, which all tests share. Its caller may do everything. */
    protected abstract Store store();

    private TableCreation create(TableName table, String keep, String eraseAfter, boolean proved, String rule)
            throws IOException {
        Operation.CreateTable create = new Operation.CreateTable(table, TablePolicy.WRITE_ONCE, true);
        return store().createTable(TableDefinitions.create(create, period(keep), period(eraseAfter), proved, rule), "");
    }

    private void assertTable(TableName name, String keep, String eraseAfter, boolean proved, String rule)
            throws IOException {
        StoreSnapshot now = Task.await(store().read(ReadPoint.NOW));
        StoreSnapshot.Table table = now.tables(false).stream()
                .filter(each -> each.info().name().equals(name))
                .findAny()
                .orElseThrow();
        assertEquals(new RetentionRule(period(keep), period(eraseAfter)), table.retention());
        assertEquals(proved, table.proved());
        assertEquals(rule, now.rules().of(name));
    }

    @Test
    void aRepeatedCreateUndoesNoAlter() throws IOException {
        TableName table = TableName.of("altered");
        assertTrue(create(table, "1d", "2d", true, "n > 0").created());
        assertEquals(Map.of(), create(table, "1d", "2d", true, "n > 0").differences());
        store().define(TableDefinitions.alter(table, null, period("1y"), period("10y"), false, ""), "");

        TableCreation again = create(table, "1d", "2d", true, "n > 0");
        assertFalse(again.created());
        assertTrue(again.commit().existing());
        assertEquals(Map.of("keep", "1y", "erase_after", "10y", "proved", "false", "require", ""), again.differences());
        assertEquals(
                Map.of("keep", "1y", "erase_after", "10y"),
                create(table, "20y", "off", false, "").differences());
        Operation.CreateTable same = new Operation.CreateTable(table, TablePolicy.WRITE_ONCE, true);
        store().define(TableDefinitions.create(same, null, period("2y"), true, "n > 0"), "");
        assertTable(table, "1y", "10y", false, "");
    }

    @Test
    void aKeepThatContradictsTheTablesPeriodIsRefused() throws IOException {
        TableName table = TableName.of("contradicted");
        create(table, "1d", "2d", false, "");
        Operation.CreateTable same = new Operation.CreateTable(table, TablePolicy.WRITE_ONCE, true);
        RefusedException refused = assertThrows(
                RefusedException.class,
                () -> store().createTable(TableDefinitions.create(same, period("1y"), null, false), ""));
        assertEquals(RefusedException.Reason.RETENTION_CONFLICT, refused.reason());
        assertTable(table, "1d", "2d", false, "");
    }

    @Test
    void anExistingTableGetsOnlyALongerKeepAndItsFirstProofs() throws IOException {
        TableName table = TableName.of("extended");
        create(table, "off", "off", false, "");
        TableCreation again = create(table, "1y", "2y", true, "n > 0");
        assertFalse(again.created());
        assertEquals(List.of("keep", "proved"), again.applied());
        assertEquals(Map.of("erase_after", "off", "require", ""), again.differences());
        assertTable(table, "1y", "off", true, "");
        // Otherwise a root would be written in the background, during another test.
        store().define(new Operation.SetProved(table, false), "");
    }

    @Test
    void aTableThatWasOnlyWrittenToKeepsItsRule() throws IOException {
        TableName table = TableName.of("written");
        Task.await(store().write(new WriteBatch().put(table, new byte[] {1}, new byte[] {1}), Runnable::run));
        store().define(new Operation.SetRule(table, "n > 5"), "");
        Operation.CreateTable create = new Operation.CreateTable(table, TablePolicy.WRITE_ONCE, false);
        store().createTable(TableDefinitions.create(create, null, null, false, "n > 0"), "");
        assertTable(table, "off", "off", false, "n > 5");
        store().define(new Operation.SetRule(table, ""), "");
    }

    @Test
    void noRepeatedDefinitionReplacesAnotherOfTheSameName() throws IOException {
        TableName table = TableName.of("defined");
        Operation index = new Operation.CreateIndex(table, "by-n", "n", false);
        Operation hold = new Operation.PlaceHold("repeated", table, new byte[0], "order");
        List<Operation> script = List.of(new Operation.CreateTable(table, TablePolicy.WRITE_ONCE, true), index, hold);
        for (Operation call : script) {
            store().define(call, "");
        }
        Operation keep = Operation.SetRetention.of(table, period("1y"), null);
        for (List<Operation> other : List.<List<Operation>>of(
                List.of(new Operation.CreateTable(table, TablePolicy.VERSIONED, true), keep),
                List.of(new Operation.CreateTable(table, TablePolicy.WRITE_ONCE, false), keep),
                List.of(new Operation.CreateIndex(table, "by-n", "m", false)),
                List.of(new Operation.PlaceHold("repeated", table, new byte[] {1}, "order")))) {
            assertThrows(RefusedException.class, () -> store().define(other, ""), other::toString);
        }
        for (Operation call : script) {
            assertTrue(store().define(call, "").existing(), call::toString);
        }
        assertTable(table, "off", "off", false, "");
        store().define(new Operation.ReleaseHold("repeated", ""), "");
        store().define(new Operation.DeleteIndex(table, "by-n"), "");
    }

    static void assertFails(ErrorCode code, Executable call) {
        Exception failure = assertThrows(Exception.class, call);
        assertEquals(code, ErrorCode.of(failure), failure::toString);
    }

    @Test
    void retentionRulesAndHoldsAreDefinedWholeOrNotAtAll() throws IOException {
        TableName name = TableName.of("retained");
        Duration year = RetentionRule.period("1y");
        List<Operation> create = TableDefinitions.create(
                new Operation.CreateTable(name, TablePolicy.VERSIONED, false), year, null, true);
        assertFalse(store().define(create, "").existing());
        assertTrue(store().define(create, "").existing());
        assertFails(
                ErrorCode.CONFLICT,
                () -> store().define(TableDefinitions.alter(name, true, Duration.ofDays(1), null, null, null), ""));
        assertFails(
                ErrorCode.CONFLICT,
                () -> store().define(TableDefinitions.alter(name, null, null, year, null, null), ""));
        assertFalse(store().define(TableDefinitions.alter(name, true, year, null, true, null), "")
                .existing());
        assertFalse(store().define(TableDefinitions.alter(name, true, null, year, null, null), "")
                .existing());
        assertEquals(
                List.of(new StoreSnapshot.Table(
                        new TableInfo(name, TablePolicy.VERSIONED, true, true),
                        null,
                        new RetentionRule(year, year),
                        true)),
                Task.await(store().read(ReadPoint.NOW)).tables(false).stream()
                        .filter(table -> table.info().name().equals(name))
                        .toList());
        // Otherwise a root would be written in the background, during another test.
        assertFalse(store().define(TableDefinitions.alter(name, null, null, null, false, null), "")
                .existing());

        byte[] prefix = {(byte) 0xff};
        long placed = store().define(new Operation.PlaceHold("case", name, prefix, "order"), "")
                .sequence();
        Hold hold = Task.await(store().read(ReadPoint.NOW)).holds().get(0);
        assertEquals(
                List.of("case", name, "order", placed),
                List.of(hold.name(), hold.table(), hold.reason(), hold.sequence()));
        assertArrayEquals(prefix, hold.prefix());
        assertFails(
                ErrorCode.CONFLICT, () -> store().define(new Operation.PlaceHold("case", name, prefix, "other"), ""));
        assertFails(
                ErrorCode.NOT_FOUND,
                () -> store().define(new Operation.PlaceHold("b", TableName.of("none"), prefix, "order"), ""));
        assertFalse(
                store().define(new Operation.ReleaseHold("case", "closed"), "").existing());
        assertFails(ErrorCode.NOT_FOUND, () -> store().define(new Operation.ReleaseHold("case", ""), ""));
        assertEquals(List.of(), Task.await(store().read(ReadPoint.NOW)).holds());
    }
}
