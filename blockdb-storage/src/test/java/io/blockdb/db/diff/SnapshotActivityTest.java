package io.blockdb.db.diff;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.Activity;
import io.blockdb.db.ActivityEntry;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.Principals;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The questions that a program asks the activity of an embedded database. */
class SnapshotActivityTest {
    private static final TableName BOOKS = TableName.of("eu/books");
    private static final Instant NOW = Instant.parse("2025-04-02T10:00:00Z");
    private static final ActivityQuery ALL = ActivityQuery.all();
    private static final ActivityQuery ADMIN = ALL.scope(ActivityQuery.Scope.ADMIN);

    @TempDir
    Path directory;

    private BlockDb db;

    @BeforeEach
    void open() throws IOException {
        db = BlockDb.open(directory, Options.defaults().withClock(() -> NOW));
        db.createTable(BOOKS, TablePolicy.VERSIONED, true);
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    private static byte[] bytes(String text) {
        return text.replace('\'', '"').getBytes(UTF_8);
    }

    /** Writes one value after the other. An empty one deletes the key. Returns the last sequence. */
    private long write(String author, String key, String... values) throws IOException {
        long sequence = -1;
        for (String value : values) {
            WriteBatch batch = new WriteBatch().author(author);
            sequence = db.write(
                            value.isEmpty()
                                    ? batch.delete(BOOKS, bytes(key))
                                    : batch.put(BOOKS, bytes(key), bytes(value)))
                    .sequence();
        }
        return sequence;
    }

    private static String keys(Stream<byte[]> keys) {
        return keys.map(key -> new String(key, UTF_8)).distinct().sorted().collect(Collectors.joining(" "));
    }

    private String keys(ActivityQuery query) throws IOException {
        return keys(db.snapshot().activity(null, query, null).entries().stream().map(ActivityEntry::key));
    }

    private void assertBothFind(String expected, DiffQuery query) throws IOException {
        assertEquals(expected, keys(ActivityQuery.of(BOOKS, query)), "activity");
        assertEquals(
                expected,
                keys(db.snapshot().diff(null, query).changes().stream().map(RecordChange::key)),
                "diff");
    }

    @Test
    void aSearchForAUserWarnsOfSeveralUsers() throws IOException {
        write("/several users", "k", "{}");
        Activity page = db.snapshot().activity(null, ALL.by("ann"), null);
        assertEquals(List.of(), page.entries());
        assertEquals(1, page.warnings().size());
    }

    @Test
    void aChangedFieldIsFoundWhereverItMayHaveChanged() throws IOException {
        write("/ann", "added", "{'n':1}");
        write("/ann", "other", "{'n':{'a':1,'b':2},'m':1}", "{'m':2, 'n':{'b':2,'a':1}}");
        write("/ann", "text", "one", "two", "");
        write("/ann", "back", "{'n':1}", "{'n':2}", "{'n':1}");
        write("/bob", "back", "{'n':1,'m':1}");
        write("/ann", "again", "{'n':1}", "", "{'n':2}");
        write("/ann", "type", "{'n':1}", "{'n':'1'}");
        write("/ann", "twice", "{'n':1}", "{'n':2,'n':1}");
        write("/ann", "long", "{'n':1}", "{'n':1}" + " ".repeat(140_000));
        write("/ann", "medium", "{'n':1}", "{'n':1}" + " ".repeat(40_000));
        db.erase(BOOKS, bytes("erased"), write("/ann", "erased", "{'n':1}", "{'n':1}"), "asked for", "/bob");
        write("/bob", "lines", "{'l':[{'p':1,'q':1}]}", "{'l':[{'p':2,'q':1}]}");

        DiffQuery query = DiffQuery.of(BOOKS).keysOnly();
        assertBothFind("again back erased long twice type", query.changedField("n"));
        assertBothFind("", query.changedField("n").by("bob"));
        assertBothFind("lines", query.changedField("l.p").by("bob"));
        assertBothFind("", query.changedField("l.q").by("bob"));
    }

    @Test
    void aReferenceMatchesAsWholeWordsAndAKeyAnywhere() throws IOException {
        write("/ann#T-874", "a/INV-2185", "1");
        write("/bob#T-8741, t-874: wrong VAT", "b", "1");
        write("/ann#T-8741 AT-874", "c", "1");
        write("/T-874", "d", "1");
        assertEquals("a/INV-2185 b", keys(ALL.reference("T-874")));
        assertEquals("b", keys(ALL.reference("T-874").by("bob")));
        assertEquals("a/INV-2185", keys(ALL.keyContains("inv-21")));
    }

    @Test
    void aNameFindsThePrincipalAndTheEndUser() throws IOException {
        String id =
                db.principals().add("ann", List.of(Grant.of(Role.ADMIN)), "").id();
        write(id, "principal", "1");
        write("/ann", "user", "1");
        write("/bob", "other", "1");
        assertBothFind("principal user", DiffQuery.of(BOOKS).by("ann"));
        assertBothFind("user", DiffQuery.of(BOOKS).by("/ann"));
        assertEquals(
                "ann",
                db.snapshot().activity(null, ALL.by(id), null).entries().get(0).authorName());
    }

    @Test
    void aCursorKeepsItsPeriodAfterARestart() throws IOException {
        write("", "k", "{'n':1}");
        Snapshot closed = db.snapshot();
        write("/ann#T-1", "k", "{'n':2}", "{'n':3}");
        String cursor = db.snapshot().activity(closed, ALL.limit(1), null).cursor();
        assertThrows(IllegalArgumentException.class, () -> closed.activity(null, ALL, cursor));
        assertThrows(IllegalArgumentException.class, () -> db.snapshot().activity(null, ALL, "0" + cursor));
        close();
        open();
        write("", "later", "1");

        Activity rest = db.snapshot().activity(null, ALL, cursor);
        assertNull(rest.cursor());
        assertEquals(
                NOW + " eu/books: changed 'k': n 1 -> 2, by ann, through an unnamed program, reference T-1",
                rest.toString());
    }

    @Test
    void anEditedCursorStaysInThePeriod() throws IOException {
        write("", "earlier", "1");
        Snapshot from = db.snapshot();
        write("", "k", "1", "2");
        String edited = db.snapshot().activity(null, ALL.limit(1), null).cursor();
        assertEquals(1, db.snapshot().activity(from, ALL, edited).entries().size());
        assertEquals(
                List.of(), db.snapshot().activity(db.snapshot(), ALL, edited).entries());
    }

    /** The oldest first, without the random ids. */
    private String sentences(Snapshot from, ActivityQuery query) throws IOException {
        return db.snapshot().activity(from, query, null).entries().stream()
                .sorted(Comparator.comparingLong(ActivityEntry::sequence))
                .map(entry -> entry.description().replaceAll("[0-9a-f]{8,}", "ID") + "\n")
                .collect(Collectors.joining());
    }

    @Test
    void changesOfTableDefinitionsAreDescribedInPlainText() throws IOException {
        Snapshot start = db.snapshot();
        for (Operation change : List.of(
                Operation.SetRetention.of(BOOKS, Duration.ofDays(1), RetentionRule.period("10y")),
                Operation.SetRetention.of(BOOKS, null, Duration.ofDays(30)),
                Operation.SetRetention.of(BOOKS, null, Duration.ZERO),
                new Operation.SetRule(BOOKS, "n > 0"),
                new Operation.SetRule(BOOKS, "n > 1"),
                new Operation.SetRule(BOOKS, ""),
                new Operation.PlaceHold("tax", BOOKS, bytes("a/"), "audit"),
                new Operation.ReleaseHold("tax", "done"),
                new Operation.CreateIndex(BOOKS, "by-n", "n", true),
                new Operation.DeleteIndex(BOOKS, "by-n"),
                new Operation.SetProved(BOOKS, true),
                new Operation.AlterTable(BOOKS, false),
                new Operation.SetImplicitTables(false))) {
            db.shard().define(List.of(change), "");
        }
        assertEquals("""
                Set the time for which values of table eu/books must be kept to 1 day; there was none. \
                Set the time after which values of table eu/books are erased to 10 years; there was none
                Shortened the time after which values of table eu/books are erased from 10 years to 30 days
                Removed the time after which values of table eu/books are erased, which was 30 days
                Set the rule of table eu/books to 'n > 0'
                Changed the rule of table eu/books from 'n > 0' to 'n > 1'
                Removed the rule of table eu/books, which was 'n > 1'
                Placed the hold tax on table eu/books, for keys that begin with 'a/'; reason: audit
                Released the hold tax on table eu/books, for keys that begin with 'a/'; reason: done
                Created the unique index by-n of table eu/books on n
                Deleted the unique index by-n of table eu/books on n
                Switched on the proofs of table eu/books
                Changed table eu/books from versioned and erasable to versioned and not erasable
                """, sentences(start, ADMIN.table(BOOKS).withoutValues()));
        assertEquals(
                "Forbade writes to tables that were not created\n", sentences(start, ADMIN.keyContains("forbade")));
        assertEquals("", sentences(start, ADMIN.table(TableName.of("eu"))));
        assertEquals("", sentences(start, ALL));
    }

    @Test
    @Tag("gate")
    void changesOfRightsAndKeysAreSentencesWithoutSecrets() throws IOException {
        Principals principals = db.principals();
        principals.add("root", List.of(Grant.of(Role.ADMIN)), "");
        Snapshot start = db.snapshot();
        String id = principals.add("ada", List.of(), "").id();
        principals.changeGrants(id, List.of(Grant.of(Role.READER), Grant.of(Role.WRITER, BOOKS)), List.of(), "");
        principals.revokeToken(
                id, principals.createToken(id, "import", 0, "").token().id(), "");
        principals.setPassword(id, "a long enough password".toCharArray(), 100_000, "");
        assertEquals(
                List.of(),
                db.snapshot()
                        .activity(start, ADMIN, null)
                        .entries()
                        .get(0)
                        .change()
                        .values());
        principals.remove(id, "");
        principals.addGroup("finance", new Group("https://login.example", "groups", "fin"), List.of(), "");
        db.rotateKey();
        assertEquals("""
                Added the principal ada (ID) with no role
                Changed the rights of ada (ID) from no role to the roles reader of all tables, writer of eu/books
                Created the token ID ('import') of ada (ID), which never expires
                Revoked the token ID ('import') of ada (ID)
                Set the password of ada (ID)
                Removed the principal ada (ID), who had the roles reader of all tables, writer of eu/books
                Added the principal finance (ID) with no role
                Gave the rights of finance (ID) to everybody from https://login.example whose claim groups has 'fin'
                Added the signing key ID of node1
                Retired the signing key ID of node1
                """, sentences(start, ALL.scope(ActivityQuery.Scope.ALL)));
        assertEquals(2, sentences(start, ADMIN.table(BOOKS)).lines().count());
    }
}
