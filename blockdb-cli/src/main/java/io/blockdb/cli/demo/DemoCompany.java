package io.blockdb.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.time.LocalDate;
import java.time.YearMonth;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The demo's sample data: the customers, sales and expense claims of a fictional print shop. The data is the same in
 * every run.
 */
final class DemoCompany {
    static final LocalDate FIRST_DAY = LocalDate.of(2026, 1, 2);

    /** The last business day of the demo's year, before the shop closes for Christmas. */
    static final LocalDate LAST_DAY = LocalDate.of(2026, 12, 18);

    static final Customer ACME = new Customer("acme", "Acme Tools Ltd", "Dublin", "IE", 30);
    static final Customer BOREALIS = new Customer("borealis", "Borealis Outdoor Oy", "Tampere", "FI", 30);
    static final Customer COBALT = new Customer("cobalt", "Cobalt Cycles BV", "Utrecht", "NL", 14);
    static final Customer JUNIPER = new Customer("juniper", "Juniper Books", "Galway", "IE", 30);
    static final Customer GALLO = new Customer("gallo", "Gallo & Figli Srl", "Bologna", "IT", 60);

    static final List<Customer> CUSTOMERS = List.of(
            ACME,
            BOREALIS,
            COBALT,
            new Customer("dufour", "Boulangerie Dufour", "Lyon", "FR", 14),
            new Customer("elbwerk", "Elbwerk Möbel GmbH", "Dresden", "DE", 30),
            new Customer("faro", "Faro Azul Viagens", "Porto", "PT", 30),
            GALLO,
            new Customer("hochalm", "Hotel Hochalm", "Innsbruck", "AT", 14),
            new Customer("iris", "Iris Óptica SL", "Valencia", "ES", 30),
            JUNIPER,
            new Customer("kestrel", "Kestrel Freight OÜ", "Tartu", "EE", 45),
            new Customer("lumen", "Lumen Theatre", "Ghent", "BE", 30));

    private static final List<String> GOODS =
            List.of("Catalogues", "Posters", "Labels", "Packaging", "Letterheads", "Brochures", "Shop signs");

    private static final List<String> EMPLOYEES = List.of("ann", "ben", "jonas", "maria", "tom");
    private static final List<String> COSTS = List.of("Dinner", "Train", "Hotel", "Taxi", "Samples", "Parking");

    record Customer(String id, String name, String city, String country, int termsDays) {
        String json() {
            return """
                    {"name":"%s","city":"%s","country":"%s","email":"accounts@%s.example","terms_days":%s}""".formatted(name, city, country, id, termsDays);
        }
    }

    /** An invoice and the payment that settles it. The payment date may lie after the end of the demo's year. */
    record Sale(
            Customer customer, int invoice, int payment, String goods, long cents, LocalDate issued, LocalDate paid) {
        String invoiceKey() {
            return customer.id() + "/" + YearMonth.from(issued) + "/INV-" + invoice;
        }

        String invoiceJson(String status) {
            return """
                    {"customer":"%s","date":"%s","due":"%s","item":"%s","amount":%s,"currency":"EUR","status":"%s"}""".formatted(customer.id(), issued, issued.plusDays(customer.termsDays()), goods, amount(), status);
        }

        String paymentKey() {
            return customer.id() + "/" + YearMonth.from(paid) + "/P-" + payment;
        }

        String paymentJson() {
            return """
                    {"customer":"%s","date":"%s","invoice":"INV-%s","amount":%s,"currency":"EUR","method":"%s"}""".formatted(
                            customer.id(), paid, invoice, amount(), invoice % 4 == 0 ? "direct debit" : "transfer");
        }

        private BigDecimal amount() {
            return BigDecimal.valueOf(cents, 2);
        }

        Sale withPayment(int number, long paidCents) {
            return new Sale(customer, invoice, number, goods, paidCents, issued, paid);
        }
    }

    /** An employee's claim for travel expenses. Its key is a UUID, so the key does not reveal the date. */
    record ExpenseClaim(int number, List<ExpenseLine> lines) {
        String key() {
            return UUID.nameUUIDFromBytes(("claim " + number).getBytes(UTF_8)).toString();
        }

        LocalDate date() {
            return FIRST_DAY.plusDays(2L * number);
        }

        String json() {
            return """
                    {"employee":"%s","date":"%s","amount":%s,"currency":"EUR","status":"approved","lines":[%s]}""".formatted(
                            EMPLOYEES.get(number % EMPLOYEES.size()),
                            date(),
                            BigDecimal.valueOf(
                                    lines.stream().mapToLong(ExpenseLine::cents).sum(), 2),
                            lines.stream().map(ExpenseLine::json).collect(Collectors.joining(",")));
        }
    }

    record ExpenseLine(String item, long cents) {
        String json() {
            return "{\"item\":\"%s\",\"amount\":%s}".formatted(item, BigDecimal.valueOf(cents, 2));
        }
    }

    private DemoCompany() {}

    /**
     * Returns the expense claims, which all fall in the first quarter. Their number of lines cycles from one to six.
     */
    static List<ExpenseClaim> claims() {
        Random random = new Random(2026);
        return IntStream.range(0, 40)
                .mapToObj(number -> new ExpenseClaim(
                        number,
                        COSTS.stream()
                                .limit(1 + number % COSTS.size())
                                .map(item -> new ExpenseLine(item, 800 + 10L * random.nextInt(1500)))
                                .toList()))
                .toList();
    }

    /** Returns the routine sales, ordered by invoice number. Their payment numbers start at 1043. */
    static List<Sale> sales() {
        Random random = new Random(2026);
        List<Sale> sales = new ArrayList<>();
        for (int i = 0; i < 180; i++) {
            Customer customer = i % 6 == 0 ? ACME : CUSTOMERS.get(1 + random.nextInt(CUSTOMERS.size() - 1));
            LocalDate issued = FIRST_DAY.plusDays(i * 35 / 18);
            LocalDate paid = issued.plusDays(5L + random.nextInt(customer.termsDays()));
            long cents = 9_000 + 10L * random.nextInt(200) * random.nextInt(250);
            sales.add(new Sale(
                    customer, 2001 + i, 1043 + i, GOODS.get(random.nextInt(GOODS.size())), cents, issued, paid));
        }
        return sales;
    }
}
