package io.blockdb.db.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What counts as a tightening. */
final class LaterProtectionsTest {
    private static final TableName ONE = TableName.of("one");
    private static final List<Grant> GRANTS = List.of(
            Grant.of(Role.ADMIN),
            Grant.of(Role.AUDITOR),
            Grant.of(Role.READER),
            Grant.of(Role.READER, ONE),
            Grant.of(Role.WRITER, ONE));

    @Test
    void everySystemTableHasAReaderForLaterProtections() throws IllegalAccessException {
        Set<TableName> tables = new TreeSet<>(SystemTables.KNOWN);
        for (Field field : SystemTables.class.getFields()) {
            if (field.get(null) instanceof TableName table) {
                tables.add(table);
            }
        }
        assertEquals(tables, new TreeSet<>(LaterProtections.READERS.keySet()));
    }

    @Test
    void anIntersectionAllowsExactlyWhatBothAllow() {
        List<Predicate<Principal>> rights = List.of(
                Principal::isAdmin,
                Principal::mayAudit,
                who -> who.mayRead(ONE),
                who -> who.mayRead(TableName.DEFAULT),
                who -> who.mayWrite(ONE),
                who -> who.mayWrite(TableName.DEFAULT));
        List<Principal> all = IntStream.range(0, 1 << GRANTS.size())
                .mapToObj(LaterProtectionsTest::withGrants)
                .toList();
        for (Principal a : all) {
            for (Principal b : all) {
                Principal both = LaterProtections.intersection(a, b);
                rights.forEach(
                        right -> assertEquals(right.test(a) && right.test(b), right.test(both), () -> a + " and " + b));
            }
        }
    }

    private static Principal withGrants(int bits) {
        return Principal.of(
                "0".repeat(16),
                "ann",
                IntStream.range(0, GRANTS.size())
                        .filter(i -> ((bits >> i) & 1) == 1)
                        .mapToObj(GRANTS::get)
                        .toList());
    }
}
