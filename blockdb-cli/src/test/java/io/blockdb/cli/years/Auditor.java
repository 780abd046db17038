package io.blockdb.cli.years;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.Launched;
import io.blockdb.client.BlockDbClient;
import io.blockdb.proof.Checkpoint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/** The auditor of one year. They keep the keys, checkpoints, receipts and an evidence file of that day, as audit.md says. */
final class Auditor {
    private final Deployment database;
    private final Path folder;
    private final Path keys;
    private final Path evidence;
    private final List<Path> receipts = new ArrayList<>();

    /** One for each shard. */
    private final List<Path> checkpoints = new ArrayList<>();

    Auditor(String name, Deployment database, Application application) throws Exception {
        this.database = database;
        folder = Files.createDirectories(database.folder.resolve(name));
        keys = Files.copy(database.publicKeys, folder.resolve("blockdb.vkey"));
        evidence = folder.resolve("invoices.html");
        Terminal terminal = terminal();
        try (BlockDbClient client = database.verifyingClient("auditor").build()) {
            for (Checkpoint head : client.checkpoints()) {
                checkpoints.add(Files.writeString(folder.resolve(head.origin().ledgerId() + ".note"), head.note()));
            }
        }
        receipts.add(terminal.save(
                folder.resolve("invoice.json"), "receipt %s --table invoices", application.newestInvoice()));
        // This customer is the next to be erased.
        receipts.add(terminal.save(
                folder.resolve("customer.json"), "receipt %s --table customers", application.customers.get(0)));
        Instant yearAgo = Instant.now().minus(Duration.ofDays(365)).truncatedTo(ChronoUnit.SECONDS);
        terminal.run("evidence --table invoices --from %s --output %s --yes", yearAgo, evidence);
        assertForgeriesAreRefused();
    }

    /** Shows that {@code check} and {@code audit} can fail here: with a changed value, and with another root. */
    private void assertForgeriesAreRefused() throws Exception {
        Path forged = folder.resolve("forged");
        Files.writeString(forged, Files.readString(receipts.get(0)).replaceFirst("(\"value\": ?\")e", "$1f"));
        database.offline().refuse("not valid", "check %s --key %s", forged, keys);
        List<String> note = new ArrayList<>(Files.readAllLines(checkpoints.get(0)));
        note.set(2, Base64.getEncoder().encodeToString(new byte[32]));
        terminal().refuse("The history was changed", "audit --key %s --checkpoint %s", keys, Files.write(forged, note));
    }

    /** Checks all that they have kept, with the keys of their year and with those of today. */
    void checkWhatTheyKept() throws Exception {
        for (Path file : Stream.concat(checkpoints.stream(), receipts.stream()).toList()) {
            assertTick(database.offline().run("check %s --key %s", file, keys));
            assertTick(checkWithKeysOfToday(file));
        }
        assertProved(database.offline().run("check %s --key %s", evidence, keys));
        assertProved(checkWithKeysOfToday(evidence));

        String kept = checkpoints.stream().map(file -> "--checkpoint " + file).collect(joining(" "));
        assertNoAlarm(terminal().attempt("audit --key %s %s", keys, kept));
        assertNoAlarm(terminal().attempt("audit --key %s %s", database.publicKeys, kept));
    }

    /** Where a retired key has signed, the verdict asks for a proof that the owner must be able to give. */
    private String checkWithKeysOfToday(Path file) throws Exception {
        String verdict = database.offline().run("check %s --key %s", file, database.publicKeys);
        if (!verdict.contains("--to KEY_LIST")) {
            return verdict;
        }
        Path link = database.admin()
                .save(folder.resolve("link.json"), "prove-consistency --from %s --to %s", file, database.publicKeys);
        return database.offline().run("check %s --key %s --consistency %s", file, database.publicKeys, link);
    }

    /** Checks that the evidence of this year continues the checkpoints of an earlier one. */
    void compareWith(Auditor earlier) throws Exception {
        for (Path checkpoint : earlier.checkpoints) {
            Path growth = database.admin()
                    .save(folder.resolve("growth.json"), "prove-consistency --from %s --to %s", checkpoint, evidence);
            assertProved(database.offline()
                    .run("check %s --key %s --checkpoint %s --consistency %s", evidence, keys, checkpoint, growth));
        }
    }

    /** anchors.md, "Audit". Their first audit reads the anchors of all years, and later ones continue from its memory. */
    void auditAnchors() throws Exception {
        assertNoAlarm(terminal()
                .attempt(
                        "audit --key %s --bucket %s --threshold %d",
                        database.publicKeys, database.anchorUrl, database.majority()));
    }

    boolean audits(Deployment other) {
        return database.equals(other);
    }

    private Terminal terminal() {
        return database.terminal("auditor").with("HOME", folder.toAbsolutePath());
    }

    /** A year with a restore has a break, and the previous release writes an older format. Nothing else may cost the tick. */
    private void assertProved(String verdict) {
        assertTrue(
                verdict.matches(
                        "(?s).*Genuine +proved.*Complete +proved.*Recorded +(signed|open .*(may be missing|this format|is stolen)).*"),
                () -> folder + ": " + verdict);
    }

    private void assertTick(String verdict) {
        assertTrue(verdict.contains("✓"), () -> folder + ": " + verdict);
    }

    private void assertNoAlarm(Launched.Outcome audit) {
        assertTrue(audit.exit() == 0 && audit.err().isEmpty(), () -> folder + ": " + audit);
    }
}
