package io.blockdb.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.demo.DemoCompany.Customer;
import io.blockdb.cli.demo.DemoCompany.ExpenseClaim;
import io.blockdb.cli.demo.DemoCompany.ExpenseLine;
import io.blockdb.cli.demo.DemoCompany.Sale;
import io.blockdb.cli.demo.DemoUsers.Author;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.service.Consistency;
import io.blockdb.service.TableDefinitions;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes a year of the demo company's business, including an example of each kind of event that an auditor looks for.
 */
final class DemoDataWriter {
    static final TableName CUSTOMERS = TableName.of("customers");
    static final TableName INVOICES = TableName.of("invoices");
    static final TableName PAYMENTS = TableName.of("payments");
    static final TableName EXPENSES = TableName.of("expenses");
    static final List<TableName> TABLES = List.of(CUSTOMERS, INVOICES, PAYMENTS, EXPENSES);

    private static final Duration TEN_YEARS = Duration.ofDays(3653);

    private static final Sale CHANGED =
            new Sale(DemoCompany.ACME, 2181, 1042, "Catalogues", 1_248_000, day(2, 18), day(3, 17));
    private static final Sale DOUBLED =
            new Sale(DemoCompany.BOREALIS, 2182, 1899, "Posters", 86_450, day(3, 20), day(4, 14));
    private static final Sale BY_HAND =
            new Sale(DemoCompany.ACME, 2183, 1901, "Labels", 215_000, day(6, 12), day(6, 30));
    private static final Sale DELETED =
            new Sale(DemoCompany.COBALT, 2184, 0, "Packaging", 735_000, day(3, 24), LocalDate.MAX);
    private static final Sale BACKDATED =
            new Sale(DemoCompany.GALLO, 2185, 1902, "Brochures", 490_000, day(3, 27), day(3, 30));

    private final List<ExpenseClaim> claims = DemoCompany.claims();
    private final DemoUsers users;
    private final @Nullable DemoClock clock;

    /** A one-off event, such as a late change to a payment, which is written in the evening of its day. */
    private interface Incident {
        void write() throws IOException;
    }

    /**
     * Creates a writer for the given users.
     *
     * @param clock the database's simulated clock; null if the database uses the real time
     */
    DemoDataWriter(DemoUsers users, @Nullable DemoClock clock) {
        this.users = users;
        this.clock = clock;
    }

    /** Throws if the database already has one of the demo's tables. */
    static void checkAbsent(Database db) throws IOException {
        for (TableInfo table : db.tables()) {
            if (TABLES.contains(table.name())) {
                throw new UsageException(
                        "the server has a table " + table.name() + " already: use an empty server for the demo");
            }
        }
    }

    void write() throws IOException {
        for (TableName table : TABLES) {
            Operation.CreateTable create = new Operation.CreateTable(table, TablePolicy.VERSIONED, true);
            Duration eraseAfter = table.equals(EXPENSES) ? RetentionRule.period("15y") : null;
            users.admin()
                    .define(TableDefinitions.create(
                            create, table.equals(CUSTOMERS) ? null : TEN_YEARS, eraseAfter, true));
        }
        WriteBatch customers = new WriteBatch();
        DemoCompany.CUSTOMERS.forEach(customer -> put(customers, CUSTOMERS, customer.id(), customer.json()));
        users.bookkeeper().write(customers);

        List<Sale> sales = new ArrayList<>(DemoCompany.sales());
        sales.addAll(List.of(CHANGED, DOUBLED, DELETED));
        Map<LocalDate, Incident> incidents = new HashMap<>(incidents());
        incidents.putAll(incidentsOfEndUsers());
        incidents.putAll(incidentsOfExpenses());
        LocalDate unbooked = DemoCompany.FIRST_DAY;
        for (LocalDate day = unbooked; !day.isAfter(DemoCompany.LAST_DAY); day = day.plusDays(1)) {
            Incident incident = incidents.get(day);
            // With a real clock all entries get today's date anyway, so combine the days between incidents into large
            // batches.
            if (clock != null || incident != null || day.equals(DemoCompany.LAST_DAY)) {
                book(unbooked, day, sales);
                unbooked = day.plusDays(1);
            }
            if (incident != null) {
                setClock(day, 18);
                incident.write();
            }
        }
    }

    private Map<LocalDate, Incident> incidents() {
        Sale lowered = CHANGED.withPayment(CHANGED.payment(), 1_048_000);
        Sale again = DOUBLED.withPayment(DOUBLED.payment() + 1, DOUBLED.cents());
        Operation hold = new Operation.PlaceHold(
                "tax-audit-2026", PAYMENTS, bytes("acme/"), "the tax office examines the payments of Acme");
        return Map.of(
                day(3, 31),
                this::closeTheQuarter,
                day(4, 9),
                () -> users.clerk().write(payment(lowered)),
                day(4, 14),
                () -> users.bank().write(payment(again)),
                day(4, 15),
                () -> users.bookkeeper().write(new WriteBatch().delete(PAYMENTS, bytes(again.paymentKey()))),
                day(5, 6),
                () -> users.clerk().write(new WriteBatch().delete(INVOICES, bytes(DELETED.invoiceKey()))),
                day(6, 3),
                this::letADraftExpire,
                day(6, 30),
                () -> settleInATransaction(BY_HAND),
                day(9, 8),
                this::eraseACustomer,
                day(11, 16),
                () -> users.admin().define(List.of(hold)));
    }

    private Map<LocalDate, Incident> incidentsOfEndUsers() {
        String invoice = BACKDATED.invoiceKey();
        Sale lowered = BACKDATED.withPayment(BACKDATED.payment(), 440_000);
        return Map.of(
                day(4, 20),
                        byEndUser(
                                "ann",
                                "T-204",
                                put(payment(BACKDATED), INVOICES, invoice, BACKDATED.invoiceJson("paid"))),
                day(12, 14), byEndUser("ann", "T-871", edit(DemoCompany.GALLO, "60", "90")),
                day(12, 15), byEndUser("ben", null, edit(DemoCompany.JUNIPER, "Galway", "Cork")),
                day(12, 16),
                        byEndUser(
                                "ann", "T-874", put(new WriteBatch(), INVOICES, invoice, lowered.invoiceJson("paid"))));
    }

    /**
     * Returns the incidents in the table {@code expenses}, by date. They are its only writes after the first quarter.
     */
    private Map<LocalDate, Incident> incidentsOfExpenses() {
        ExpenseClaim raised = new ExpenseClaim(36, List.of(new ExpenseLine("Dinner", 48_000)));
        ExpenseClaim shortened = new ExpenseClaim(17, claims.get(17).lines().subList(1, 6));
        Operation eraseSooner = Operation.SetRetention.of(EXPENSES, null, RetentionRule.period("11y"));
        return Map.of(
                day(4, 22), byEndUser("ben", "T-231", put(new WriteBatch(), EXPENSES, raised.key(), raised.json())),
                day(5, 12),
                        () -> users.clerk().write(put(new WriteBatch(), EXPENSES, shortened.key(), shortened.json())),
                day(5, 19),
                        () -> users.clerk()
                                .write(new WriteBatch()
                                        .delete(EXPENSES, bytes(claims.get(32).key()))),
                day(10, 5), () -> users.admin().define(List.of(eraseSooner)));
    }

    private Incident byEndUser(String user, @Nullable String ticket, WriteBatch batch) {
        return () -> users.app().write(batch.onBehalfOf(user, ticket));
    }

    private static WriteBatch edit(Customer customer, String before, String after) {
        return put(new WriteBatch(), CUSTOMERS, customer.id(), customer.json().replace(before, after));
    }

    /**
     * Writes the routine business of the days from {@code first} to {@code last}, inclusive. The clerk issues invoices,
     * the bank reports payments, and the bookkeeper marks invoices as paid and approves expenses.
     */
    private void book(LocalDate first, LocalDate last, List<Sale> sales) throws IOException {
        WriteBatch issued = new WriteBatch();
        WriteBatch received = new WriteBatch();
        WriteBatch closed = new WriteBatch();
        for (Sale sale : sales) {
            if (!sale.issued().isBefore(first) && !sale.issued().isAfter(last)) {
                put(issued, INVOICES, sale.invoiceKey(), sale.invoiceJson("open"));
            }
            if (!sale.paid().isBefore(first) && !sale.paid().isAfter(last)) {
                put(received, PAYMENTS, sale.paymentKey(), sale.paymentJson());
                put(closed, INVOICES, sale.invoiceKey(), sale.invoiceJson("paid"));
            }
        }
        for (ExpenseClaim claim : claims) {
            if (!claim.date().isBefore(first) && !claim.date().isAfter(last)) {
                put(closed, EXPENSES, claim.key(), claim.json());
            }
        }
        writeAt(last, 9, users.clerk(), issued);
        writeAt(last, 11, users.bank(), received);
        writeAt(last, 14, users.bookkeeper(), closed);
    }

    private void writeAt(LocalDate day, int hour, Author author, WriteBatch batch) throws IOException {
        if (batch.size() > 0) {
            setClock(day, hour);
            author.write(batch);
        }
    }

    /** Sets the simulated clock to a time within the given hour. The minutes and seconds vary from day to day. */
    private void setClock(LocalDate day, int hour) {
        if (clock != null) {
            clock.set(day.atTime(hour, 0).plusSeconds((day.getDayOfYear() + hour) * 1237L % 3600));
        }
    }

    private static WriteBatch payment(Sale sale) {
        return put(new WriteBatch(), PAYMENTS, sale.paymentKey(), sale.paymentJson());
    }

    /**
     * Builds the state proofs of all tables at the end of the first quarter, which records each table's Merkle root in
     * the ledger. An evidence file needs a root from that time to prove that it shows every later write.
     */
    private void closeTheQuarter() throws IOException {
        for (TableName table : TABLES) {
            users.admin().db().buildProofs(table, (done, total) -> {});
        }
    }

    private void letADraftExpire() throws IOException {
        Sale draft = new Sale(DemoCompany.COBALT, 0, 0, "Shop signs", 340_000, day(6, 3), day(6, 3));
        long soon = users.clerk().db().expiryAfter(clock == null ? Duration.ofSeconds(1) : Duration.ofDays(30));
        users.clerk()
                .write(new WriteBatch()
                        .put(INVOICES, bytes("cobalt/2026-06/DRAFT-1"), bytes(draft.invoiceJson("draft")), soon));
    }

    private void settleInATransaction(Sale sale) throws IOException {
        users.clerk().write(put(new WriteBatch(), INVOICES, sale.invoiceKey(), sale.invoiceJson("open")));
        Tx tx = Task.await(users.bookkeeper()
                .db()
                .writable()
                .begin(new Tx.Options(null, users.bookkeeper().id(), false, Consistency.LINEARIZABLE)));
        tx.put(PAYMENTS, bytes(sale.paymentKey()), bytes(sale.paymentJson()), 0);
        tx.put(INVOICES, bytes(sale.invoiceKey()), bytes(sale.invoiceJson("paid")), 0);
        Task.await(tx.commit(List.of(), Runnable::run));
    }

    /**
     * Writes a private customer, and erases the value. Keys stay in the ledger permanently, so the key does not name
     * the person.
     */
    private void eraseACustomer() throws IOException {
        Customer person = new Customer("private-0017", "Lena Vogt", "Kassel", "DE", 14);
        long sequence = users.bookkeeper()
                .write(put(new WriteBatch(), CUSTOMERS, person.id(), person.json()))
                .sequence();
        users.admin()
                .db()
                .maintenance()
                .erase(
                        CUSTOMERS,
                        bytes(person.id()),
                        sequence,
                        "the customer asked for it under Article 17 GDPR",
                        users.admin().id(),
                        null);
    }

    private static WriteBatch put(WriteBatch batch, TableName table, String key, String json) {
        return batch.put(table, bytes(key), bytes(json));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static LocalDate day(int month, int day) {
        return LocalDate.of(DemoCompany.FIRST_DAY.getYear(), month, day);
    }
}
