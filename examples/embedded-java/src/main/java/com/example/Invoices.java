package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.Activity;
import io.blockdb.db.ActivityEntry;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockDb;
import io.blockdb.db.JsonObjects;
import io.blockdb.db.Options;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Keeps an invoice in an embedded database, and shows who has changed it. */
public final class Invoices {
    private static final TableName INVOICES = TableName.of("invoices");

    private Invoices() {}

    public static void main(String[] args) throws IOException {
        byte[] number = "17".getBytes(UTF_8);
        try (BlockDb db = BlockDb.open(Path.of("data"), Options.defaults())) {
            db.createTable(INVOICES, TablePolicy.VERSIONED, false);
            if (db.get(INVOICES, number) == null) {
                byte[] invoice = JsonObjects.toBytes(Map.of("customer", "Acme", "amount", new BigDecimal("120.50")));
                db.write(new WriteBatch().put(INVOICES, number, invoice).onBehalfOf("bob", null));
            }
            giveDiscount(db, number, new BigDecimal("0.10"));
            printHistory(db, number);
            printActivity(db, "ann");

            // With these two files, anybody can check the invoice without the database.
            Files.writeString(Path.of("blockdb.vkey"), db.keys().get(0).key().toString());
            Files.write(Path.of("invoice-17.json"), db.receipt(INVOICES, number).toJsonBytes());
        }
    }

    private static void giveDiscount(BlockDb db, byte[] number, BigDecimal discount) throws IOException {
        db.transact(tx -> {
            Map<String, Object> invoice = new HashMap<>(JsonObjects.parse(tx.get(INVOICES, number)));
            invoice.put("amount", new BigDecimal(invoice.get("amount").toString()).subtract(discount));
            tx.onBehalfOf("ann", "TICKET-4711").put(INVOICES, number, JsonObjects.toBytes(invoice));
            return null;
        });
    }

    private static void printHistory(BlockDb db, byte[] number) throws IOException {
        for (Revision revision : db.history(INVOICES, number)) {
            String user = Author.parse(revision.author()).endUser();
            System.out.println(revision.time() + " " + user + " " + revision.json());
        }
    }

    private static void printActivity(BlockDb db, String user) throws IOException {
        String cursor = null;
        do {
            Activity page = db.snapshot().activity(null, ActivityQuery.all().by(user), cursor);
            for (ActivityEntry entry : page.entries()) {
                System.out.println(
                        entry.author().reference() + " " + entry.change().fields());
            }
            cursor = page.cursor();
        } while (cursor != null);
    }
}
