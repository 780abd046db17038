package io.blockdb.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.blockdb.proof.Receipt;
import io.blockdb.records.LedgerException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** What holds for records in every kind of database. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class RecordsContract {
    private static final ObjectMapper JSON = new ObjectMapper()
            .registerModule(new SimpleModule().addSerializer(Instant.class, ToStringSerializer.instance));

    private TestDatabase database;
    private Ledger ledger;
    private Records<Invoice> invoices;
    private String user;

    record Invoice(String customer, int amount) {}

    abstract TestDatabase open(Path directory) throws IOException;

    @BeforeAll
    void start(@TempDir Path temp) throws IOException {
        database = open(temp.resolve("data"));
        ledger = database.ledger().withUser(() -> user);
        ledger.createTable("invoices");
        ledger.createTable("notes");
        invoices = ledger.records("invoices", JSON::writeValueAsBytes, bytes -> JSON.readValue(bytes, Invoice.class));
    }

    @AfterAll
    void stop() throws IOException {
        database.close();
        assertThrows(IllegalStateException.class, () -> invoices.get("closed"));
    }

    private static Invoice of(int amount) {
        return new Invoice("Acme", amount);
    }

    static LedgerException fails(Reason reason, Executable call) {
        LedgerException failure = assertThrows(LedgerException.class, call);
        assertEquals(reason, failure.reason(), failure::toString);
        return failure;
    }

    private static List<String> lines(History<?> history) {
        return history.versions().stream()
                .map(each -> each.user() + " " + each.state() + " "
                        + (each.compared()
                                ? each.changes().stream()
                                        .map(change -> change.before() + ">" + change.after())
                                        .toList()
                                : "?"))
                .toList();
    }

    @Test
    void aHistoryHasUsersAndFieldsTheNewestFirst() {
        user = "ann";
        invoices.put("a//ü", of(1));
        user = "eve#EXT#";
        invoices.put("a//ü", of(2));
        assertEquals(Optional.of(of(2)), invoices.get("a//ü"));
        user = null;
        invoices.delete("a//ü");
        assertEquals(Optional.empty(), invoices.get("a//ü"));
        invoices.put("a//ü", of(3));
        assertEquals(
                List.of(
                        " PRESENT [null>3, null>\"Acme\"]",
                        " DELETED [2>null, \"Acme\">null]",
                        "eve%23EXT%23 PRESENT [1>2]",
                        "ann PRESENT [null>1, null>\"Acme\"]"),
                lines(invoices.history("a//ü")));
    }

    @Test
    void anUnknownRecordHasNothing() {
        assertEquals(Optional.empty(), invoices.get("unknown"));
        assertEquals(Optional.empty(), invoices.latest("unknown"));
        assertEquals(Optional.empty(), invoices.receipt("unknown"));
        assertEquals(new History<>(List.of(), null), invoices.history("unknown"));
        fails(Reason.REFUSED, () -> invoices.delete("unknown"));
    }

    @Test
    void pagesCompareAcrossTheirEndsAndDoNotMove() {
        IntStream.range(0, 4).forEach(amount -> invoices.put("paged", of(amount)));
        List<Version<Invoice>> all = invoices.history("paged").versions();
        History<Invoice> first = invoices.history("paged", 2, null);
        invoices.put("paged", of(4));
        assertEquals(all.subList(0, 2), first.versions());
        assertEquals(new History<>(all.subList(2, 4), null), invoices.history("paged", 2, first.cursor()));
        fails(Reason.REFUSED, () -> invoices.history("paged", 2, "nonsense"));
        fails(Reason.REFUSED, () -> invoices.history("unknown", 2, first.cursor()));
    }

    @Test
    void aConditionNeedsTheNewestVersion() {
        long first = invoices.putIf("edited", of(1), Version.ABSENT);
        fails(Reason.CONFLICT, () -> invoices.putIf("edited", of(9), Version.ABSENT));
        long second = invoices.putIf("edited", of(2), first);
        fails(Reason.CONFLICT, () -> invoices.putIf("edited", of(9), first));
        fails(Reason.CONFLICT, () -> invoices.deleteIf("edited", first));
        assertEquals(second, invoices.latest("edited").orElseThrow().version());
        invoices.deleteIf("edited", second);
        assertEquals(Version.ABSENT, invoices.latest("edited").orElseThrow().version());
    }

    @Test
    void writesHappenTogetherAndTheLastValueWins() {
        Records<String> notes = TestDatabase.texts(ledger, "notes");
        Writes writes =
                new Writes().putIf(invoices, "joint", of(1), Version.ABSENT).put(invoices, "joint", of(2));
        IntStream.range(0, 8).forEach(i -> writes.put(notes, "n" + i, "first"));
        ledger.write(writes);
        fails(Reason.CONFLICT, () -> ledger.write(writes.put(notes, "n0", "second")));
        ledger.write(new Writes());
        assertEquals(Optional.of("first"), notes.get("n0"));
        assertEquals(
                List.of(of(2)),
                invoices.history("joint").versions().stream()
                        .map(Version::value)
                        .toList());
    }

    @Test
    void anErasedValueIsAState() throws IOException {
        user = "ann";
        long written = invoices.put("erased", of(1));
        database.erase("invoices", "erased", written);
        assertEquals(Optional.empty(), invoices.get("erased"));
        assertTrue(invoices.receipt("erased").isPresent());
        fails(Reason.CONFLICT, () -> invoices.putIf("erased", of(1), written));
        invoices.putIf("erased", of(2), invoices.latest("erased").orElseThrow().version());
        assertEquals(List.of("ann PRESENT ?", "ann ERASED ?"), lines(invoices.history("erased")));
    }

    @Test
    void aLargeValueIsNotCompared() {
        Invoice large = new Invoice("x".repeat(130 << 10), 1);
        invoices.put("large", large);
        Version<Invoice> version = invoices.latest("large").orElseThrow();
        assertEquals(large, version.value());
        assertFalse(version.compared());
    }

    @Test
    void aReceiptIsOfTheRecordThatWasAskedFor() throws Exception {
        long first = invoices.put("proved", of(1));
        long second = invoices.put("proved", of(2));
        assertEquals(
                second,
                Receipt.parse(invoices.receipt("proved").orElseThrow().getBytes(UTF_8))
                        .sequence());
        assertEquals(
                first,
                Receipt.parse(invoices.receipt("proved", first).orElseThrow().getBytes(UTF_8))
                        .sequence());
        assertEquals(Optional.empty(), invoices.receipt("unknown", first));
        assertEquals(Optional.empty(), invoices.receipt("proved", second + 1000));
    }

    @Test
    void aWriteCreatesNoTable() throws IOException {
        Records<String> late = TestDatabase.texts(ledger, "late");
        fails(Reason.REFUSED, () -> late.put("1", "{}"));
        ledger.createTable("late");
        ledger.createTable("late");
        late.put("1", "{}");
        database.setRule("late", "amount > 0");
        fails(Reason.REFUSED, () -> late.put("1", "{}"));
    }

    @Test
    void badInputChangesNothing() {
        Writes many = new Writes();
        IntStream.rangeClosed(0, 10_000).forEach(i -> many.put(invoices, "bad" + i, of(i)));
        fails(Reason.REFUSED, () -> ledger.write(many));
        assertThrows(IllegalArgumentException.class, () -> invoices.put("", of(1)));
        assertThrows(IllegalArgumentException.class, () -> invoices.putIf("bad0", of(1), 0));
        assertThrows(IllegalArgumentException.class, () -> invoices.history("bad0", 0, null));
        assertThrows(
                IllegalArgumentException.class,
                () -> many.deleteIf(invoices, "bad0", 1).deleteIf(invoices, "bad0", 2));
        assertEquals(Optional.empty(), invoices.latest("bad0"));
    }

    @Test
    void aFailedDecoderNamesTheKeyAndNotTheValue() {
        TestDatabase.texts(ledger, "invoices").put("text", "secret");
        String message = fails(Reason.CONVERSION, () -> invoices.get("text")).getMessage();
        assertTrue(message.contains("invoices/text") && !message.contains("secret"), message);
    }

    @Test
    void aHistoryIsPlainJson() throws IOException {
        user = "ann";
        long sequence = invoices.put("json", of(1));
        History<Invoice> history = invoices.history("json");
        Instant time = history.versions().get(0).time();
        assertEquals(0, Duration.between(time, Instant.now()).toHours());
        String expected = """
                {"cursor": null, "versions": [{"sequence": %d, "version": %d, "state": "PRESENT",
                  "value": {"customer": "Acme", "amount": 1}, "user": "ann", "reference": "", "principal": "", "time": "%s",
                  "compared": true, "changes": [{"field": "amount", "before": null, "after": "1"},
                                                {"field": "customer", "before": null, "after": "\\"Acme\\""}]}]}
                """.formatted(sequence, sequence, time);
        assertEquals(JSON.readTree(expected), JSON.readTree(JSON.writeValueAsString(history)));
    }
}
