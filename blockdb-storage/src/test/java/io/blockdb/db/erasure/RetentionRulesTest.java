package io.blockdb.db.erasure;

import static io.blockdb.db.fixtures.EngineFixture.DAY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Hold;
import io.blockdb.db.Operation;
import io.blockdb.db.Outcome;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What apply decides about retention rules and holds. */
class RetentionRulesTest {
    private static final TableName TABLE = TableName.of("t");
    private static final long SECONDS_OF_DAY = 86_400;
    private static final long UNCHANGED = Operation.SetRetention.UNCHANGED;
    private static final List<Integer> FIRST = List.of(0);

    private EngineFixture engine;
    private Commit ada;

    @BeforeEach
    void write() throws IOException {
        engine = EngineFixture.founded();
        engine.commits(new Ask().create("t", TablePolicy.VERSIONED, true));
        ada = engine.commits(new Ask().putSalted("t", "ada/1", "secret", 1));
        engine.refuses(Reason.LEVEL_CONFLICT, FIRST, rule(1, 0));
        engine.refuses(Reason.LEVEL_CONFLICT, FIRST, hold("early", ""));
        engine.commits(new Ask().operation(new Operation.RaiseLevel(6, "w")));
    }

    @AfterEach
    void verify() throws IOException {
        engine.engine.sync();
        VerifyReport report = engine.db.verify((done, total, blocks) -> {});
        engine.close();
        assertEquals(List.of(), report.failures());
    }

    private static Ask rule(long keep, long eraseAfter) {
        return new Ask().operation(new Operation.SetRetention(TABLE, keep, eraseAfter));
    }

    private static Ask hold(String name, String prefix) {
        return new Ask().operation(new Operation.PlaceHold(name, TABLE, Ask.bytes(prefix), "order"));
    }

    private static Ask release(String name) {
        return new Ask().operation(new Operation.ReleaseHold(name, ""));
    }

    private String retained(Commit value) throws IOException {
        return engine.refuses(Reason.RETAINED, FIRST, new Ask().erase(value.sequence()))
                .getMessage();
    }

    @Test
    void aValueIsKeptToTheMicrosecondWhateverHappensToItsKeyAndTable() throws IOException {
        engine.commits(rule(SECONDS_OF_DAY, UNCHANGED));
        engine.commits(new Ask().delete("t", "ada/1"));
        engine.commits(new Ask().alter("t", false));
        engine.time = ada.timestamp() + DAY - 2;
        assertTrue(retained(ada).contains("for 1d, this one until 2023-11-15T22:13:20"));
        engine.refuses(Reason.RETAINED, FIRST, new Ask().erase(ada.sequence()).byFormerRules());
        engine.commits(new Ask().erase(ada.sequence()));
    }

    @Test
    void aBlockThatWasDatedAheadFreesNothing() throws IOException {
        engine.commits(rule(SECONDS_OF_DAY, UNCHANGED));
        engine.time += 100 * DAY;
        engine.commits(new Ask().put("other", "k", "v"));
        engine.time -= 100 * DAY;
        retained(ada);
    }

    @Test
    void thePeriodToKeepOnlyGrowsAndEndsBeforeTheErasure() throws IOException {
        Commit set = engine.commits(rule(10, 20));
        engine.isSameAs(set, rule(10, UNCHANGED));
        for (Ask refused : List.of(
                rule(9, 20), rule(0, 0), rule(21, UNCHANGED), rule(UNCHANGED, 9), new Ask().alter("t", false))) {
            engine.refuses(Reason.RETENTION_CONFLICT, FIRST, refused);
        }
        engine.commits(rule(30, 0).alter("t", false));
        engine.refuses(Reason.RETENTION_CONFLICT, FIRST, rule(UNCHANGED, 40));
        for (String table : List.of("none", "_holds")) {
            engine.refuses(
                    Reason.NO_SUCH_TABLE,
                    FIRST,
                    new Ask().operation(new Operation.SetRetention(TableName.of(table), 1, 0)));
        }
        assertEquals(
                new RetentionRule(Duration.ofSeconds(30), Duration.ZERO),
                engine.db.retention().rule(TABLE));
    }

    @Test
    void aHoldCoversOldAndNewValuesOfItsKeysUntilTheLastOneIsReleased() throws IOException {
        Commit placed = engine.commits(hold("one", "ada/").author("judge"));
        engine.isSameAs(placed, hold("one", "ada/"));
        engine.refuses(Reason.HOLD_CONFLICT, FIRST, hold("one", "ada/1"));
        engine.commits(hold("two", "ada/1"));
        Hold listed = engine.db.retention().holds().get(0);
        assertEquals(
                List.of("one", "judge", placed.sequence(), placed.timestamp()),
                List.of(listed.name(), listed.author(), listed.sequence(), listed.timestamp()));

        retained(engine.commits(new Ask().putSalted("t", "ada/2", "later", 2)));
        engine.commits(new Ask()
                .erase(engine.commits(new Ask().putSalted("t", "ada", "shorter", 3))
                        .sequence()));
        engine.commits(new Ask().create("u", TablePolicy.VERSIONED, true));
        engine.commits(new Ask()
                .erase(engine.commits(new Ask().putSalted("u", "ada/1", "elsewhere", 4))
                        .sequence()));

        engine.commits(release("one"));
        engine.refuses(Reason.NO_SUCH_HOLD, FIRST, release("one"));
        assertTrue(retained(ada).contains("hold 'two'"));
        engine.commits(release("two"));
        engine.commits(new Ask().erase(ada.sequence()));
        engine.commits(hold("one", ""));
        assertTrue(EngineFixture.committed(
                        engine.apply(new Ask().erase(ada.sequence())).outcomes().get(0))
                .existing());
    }

    @Test
    void holdsAndRulesEarlierInABlockApplyUnlessTheirBatchWasRejected() throws IOException {
        engine.refuses(Reason.RETAINED, List.of(1), hold("h", "").erase(ada.sequence()));
        engine.refuses(Reason.RETAINED, List.of(1), rule(1, 0).erase(ada.sequence()));
        List<Outcome> outcomes = engine.apply(
                        hold("h", ""), release("h").delete("t", "absent"), new Ask().erase(ada.sequence()))
                .outcomes();
        EngineFixture.refused(Reason.RETAINED, FIRST, outcomes.get(2));
    }

    @Test
    void aRetentionSweepIsRejectedOnceItsRuleHasChanged() throws IOException {
        long rule = engine.commits(rule(0, 1)).sequence();
        engine.commits(rule(0, 0));
        engine.refuses(
                Reason.RETENTION_CONFLICT,
                List.of(1),
                new Ask().erase(ada.sequence()).operation(new Operation.Sweep(TABLE, rule, rule, -1, rule)));
    }

    @Test
    void yearsAreNeverShorterThanThoseOfTheCalendar() {
        for (int years = 1; years <= 200; years++) {
            Duration period = RetentionRule.period(years + "y");
            assertEquals(years + "y", RetentionRule.text(period));
            for (LocalDate day : List.of(LocalDate.of(2028, 1, 1), LocalDate.of(2028, 3, 1))) {
                assertFalse(day.plusDays(period.toDays()).isBefore(day.plusYears(years)));
            }
        }
        for (String text : List.of("365d", "25h", "61s", "off")) {
            assertEquals(text, RetentionRule.text(RetentionRule.period(text)));
        }
        for (String text : List.of("", "6m", "0d", "-1d", "10", "1.5y", "1001y", "99999999999y", "10Y")) {
            assertThrows(IllegalArgumentException.class, () -> RetentionRule.period(text), text);
        }
    }
}
