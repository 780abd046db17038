package io.blockdb.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.cli.database.Database;
import io.blockdb.cli.demo.DemoCompany.Customer;
import io.blockdb.cli.demo.DemoCompany.Sale;
import io.blockdb.db.Operation;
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
import java.time.YearMonth;
import java.util.ArrayList;
import java.util.List;

/** Writes half a year of the company's business, with one of each event that an auditor looks for. */
final class DemoDataWriter {
    static final TableName CUSTOMERS = TableName.of("customers");
    static final TableName INVOICES = TableName.of("invoices");
    static final TableName PAYMENTS = TableName.of("payments");
    static final List<TableName> TABLES = List.of(CUSTOMERS, INVOICES, PAYMENTS);

    private static final Duration TEN_YEARS = Duration.ofDays(3653);

    private static final Sale CHANGED =
            new Sale(DemoCompany.ACME, 2181, 1042, "Catalogues", 1_248_000, day(2, 18), day(3, 17));
    private static final Sale DOUBLED =
            new Sale(DemoCompany.BOREALIS, 2182, 1899, "Posters", 86_450, day(3, 20), day(4, 14));
    private static final Sale BY_HAND =
            new Sale(DemoCompany.ACME, 2183, 1901, "Labels", 215_000, day(6, 12), day(6, 30));

    private final DemoUsers users;

    DemoDataWriter(DemoUsers users) {
        this.users = users;
    }

    /** Throws if the database has a table of the books. */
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
            users.admin()
                    .define(TableDefinitions.create(create, table.equals(CUSTOMERS) ? null : TEN_YEARS, null, true));
        }
        WriteBatch customers = new WriteBatch();
        DemoCompany.CUSTOMERS.forEach(customer -> put(customers, CUSTOMERS, customer.id(), customer.json()));
        users.bookkeeper().write(customers);
        letADraftExpire();

        List<Sale> sales = new ArrayList<>(DemoCompany.sales());
        sales.addAll(List.of(CHANGED, DOUBLED));
        for (int i = 0; i < DemoCompany.MONTHS; i++) {
            book(DemoCompany.FIRST_MONTH.plusMonths(i), sales);
        }

        Sale changed = CHANGED.withPayment(CHANGED.payment(), 1_048_000);
        users.clerk().write(put(new WriteBatch(), PAYMENTS, changed.paymentKey(), changed.paymentJson()));

        Sale again = DOUBLED.withPayment(DOUBLED.payment() + 1, DOUBLED.cents());
        users.bank().write(put(new WriteBatch(), PAYMENTS, again.paymentKey(), again.paymentJson()));
        users.bookkeeper().write(new WriteBatch().delete(PAYMENTS, bytes(again.paymentKey())));

        settleInATransaction(BY_HAND);
        eraseACustomer();
        users.admin()
                .define(new Operation.PlaceHold(
                        "tax-audit-2026", PAYMENTS, bytes("acme/"), "the tax office examines the payments of Acme"));
    }

    /** The clerk writes the invoices of a month, the bank reports its payments, and the bookkeeper closes what is paid. */
    private void book(YearMonth month, List<Sale> sales) throws IOException {
        WriteBatch issued = new WriteBatch();
        WriteBatch received = new WriteBatch();
        WriteBatch closed = new WriteBatch();
        for (Sale sale : sales) {
            if (YearMonth.from(sale.issued()).equals(month)) {
                put(issued, INVOICES, sale.invoiceKey(), sale.invoiceJson("open"));
            }
            if (YearMonth.from(sale.paid()).equals(month)) {
                put(received, PAYMENTS, sale.paymentKey(), sale.paymentJson());
                put(closed, INVOICES, sale.invoiceKey(), sale.invoiceJson("paid"));
            }
        }
        users.clerk().write(issued);
        users.bank().write(received);
        users.bookkeeper().write(closed);
    }

    private void letADraftExpire() throws IOException {
        Sale draft = new Sale(DemoCompany.COBALT, 0, 0, "Shop signs", 340_000, day(6, 3), day(6, 3));
        long soon = users.clerk().expiryAfter(Duration.ofSeconds(1));
        users.clerk()
                .write(new WriteBatch()
                        .put(INVOICES, bytes("cobalt/2026-06/DRAFT-1"), bytes(draft.invoiceJson("draft")), soon));
    }

    private void settleInATransaction(Sale sale) throws IOException {
        users.clerk().write(put(new WriteBatch(), INVOICES, sale.invoiceKey(), sale.invoiceJson("open")));
        Tx tx = Task.await(
                users.bookkeeper().writable().begin(new Tx.Options(null, "", false, Consistency.LINEARIZABLE)));
        tx.put(PAYMENTS, bytes(sale.paymentKey()), bytes(sale.paymentJson()), 0);
        tx.put(INVOICES, bytes(sale.invoiceKey()), bytes(sale.invoiceJson("paid")), 0);
        Task.await(tx.commit(List.of(), Runnable::run));
    }

    /** A key stays in the ledger for ever, so this one does not name the person. */
    private void eraseACustomer() throws IOException {
        Customer person = new Customer("private-0017", "Lena Vogt", "Kassel", "DE", 14);
        long sequence = users.bookkeeper()
                .write(put(new WriteBatch(), CUSTOMERS, person.id(), person.json()))
                .sequence();
        users.admin()
                .maintenance()
                .erase(
                        CUSTOMERS,
                        bytes(person.id()),
                        sequence,
                        "the customer asked for it under Article 17 GDPR",
                        "",
                        null);
    }

    private static WriteBatch put(WriteBatch batch, TableName table, String key, String json) {
        return batch.put(table, bytes(key), bytes(json));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static LocalDate day(int month, int day) {
        return LocalDate.of(DemoCompany.FIRST_MONTH.getYear(), month, day);
    }
}
