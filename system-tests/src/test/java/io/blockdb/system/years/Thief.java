package io.blockdb.system.years;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.Directories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/** Has the backup and the private key of one member. They forge an invoice in their own copy of the ledger, and prove it. */
final class Thief {
    /** A forgery adds fewer blocks than these to its copy. */
    static final int BLOCKS_MAX = 8;

    private final Deployment victim;
    private final Path folder;
    private final List<Path> forgeries = new ArrayList<>();

    /** The id of the stolen key. */
    final String key;

    /**
     * One copy forks before the last checkpoint that the company trusts, and one after it.
     *
     * @param early a time that is {@link #BLOCKS_MAX} blocks before that checkpoint
     */
    Thief(Deployment victim, Machine robbed, Instant early) throws Exception {
        this.victim = victim;
        folder = Files.createTempDirectory(victim.folder, "thief-");
        victim.offline().run("-d %s key save %s/keys", robbed.data(), folder);
        forge("short", "--at " + early.truncatedTo(ChronoUnit.MICROS) + " --skip-later-protections");
        key = forge("long", "");
        for (Path file : forgeries) {
            // So the forgeries are good, and only the report of the theft takes their tick away.
            Printout verdict = victim.offline().read("check %s --key %s", file, victim.publicKeys);
            assertTrue(verdict.says("✓"), verdict::text);
        }
    }

    /** Returns the id of the key that has signed. */
    private String forge(String name, String moment) throws Exception {
        Path copy = folder.resolve(name);
        Terminal terminal = victim.offline().with("BLOCKDB_DATA_DIR", copy);
        terminal.run("restore %s --backup-key %s %s", victim.backupUrl, victim.backupKey, moment);
        Files.deleteIfExists(copy.resolve("PAST"));
        String id = terminal.read("key load %s/keys", folder).part("(\\p{XDigit}{8})\\.pem");
        terminal.run("put cover {\"total\":1} --table invoices");
        Instant afterRestore = Instant.now().truncatedTo(ChronoUnit.MICROS);
        terminal.run("put forged {\"total\":1000000} --table invoices");
        forgeries.add(terminal.save(folder.resolve(name + ".json"), "receipt forged --table invoices"));
        forgeries.add(terminal.save(folder.resolve(name + ".note"), "checkpoint"));
        Path evidence = folder.resolve(name + ".html");
        terminal.run("evidence --table invoices --from %s --output %s", afterRestore, evidence);
        forgeries.add(evidence);
        Directories.delete(copy);
        return id;
    }

    /** Today's keys refuse each forgery: as a list, as plain keys, and with whatever proof the company gives for it. */
    void assertNoTick() throws Exception {
        Terminal owner = victim.admin();
        Path plain = owner.save(folder.resolve("plain.vkey"), "key");
        for (Path file : forgeries) {
            owner.refuse("not valid", "check %s --key %s", file, victim.publicKeys);
            owner.refuse("not valid", "check %s --key %s", file, plain);
            Launched.Outcome link = owner.attempt("prove-consistency --from %s --to %s", file, victim.publicKeys);
            if (link.exit() == 0) {
                Path proof = Files.writeString(folder.resolve("link.json"), link.out());
                owner.refuse("not valid", "check %s --key %s --consistency %s", file, victim.publicKeys, proof);
            }
        }
    }
}
