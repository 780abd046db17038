package io.blockdb.system.years;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.proof.Checkpoint;
import io.blockdb.system.fixtures.MovableClock;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.function.Executable;

/**
 * A day on which blocks are lost. They have a sale, a delivery, payments, and four decisions: a hold, an erasure, a revoked right
 * and a change of a key. While the database is down, the held value becomes due.
 */
final class Disaster {
    /** How long the company has been at work before. A server that restarts sooner after an idle season doubts its clock, and erases nothing. */
    static final Duration EVE = Duration.ofHours(25);

    /** It is shorter than the day after which an audit calls an anchor late. */
    static final Duration OUTAGE = Duration.ofHours(12);

    /** anchor-rules.md: for this long, an anchor gets no checkpoint that the backup lacks. */
    private static final Duration ANCHORS_WAIT = Duration.ofSeconds(55);

    private final Books books;
    private final Deployment database;
    private final Monitoring monitoring;
    private final Operator operator;
    private final Application application;
    private final Warehouse warehouse;
    private final Compliance compliance;
    private final Till till;

    /** Nobody repeats them unless a program says so. */
    private List<Executable> decisions = List.of();

    private Instant safe;
    private Instant restarted;

    Disaster(
            Books books,
            Operator operator,
            Application application,
            Warehouse warehouse,
            Compliance compliance,
            Till till) {
        this.books = books;
        this.database = books.database();
        this.monitoring = new Monitoring(database);
        this.operator = operator;
        this.application = application;
        this.warehouse = warehouse;
        this.compliance = compliance;
        this.till = till;
    }

    /** The backup's bucket fails, and seconds later all machines burn. Only the buckets and {@code keep} survive. */
    void loseTheNewestBlocks() throws Throwable {
        begin();
        database.failBackup();
        work();
        List<String> names = database.loseAll();
        boolean mayBeAnchored = Instant.now().isAfter(safe.plus(ANCHORS_WAIT));
        waitForNewMachines();
        recover(operator.restore(names, ""), mayBeAnchored);
    }

    /** The same, but the bucket fails for so long that the anchors get blocks which the backup lacks. */
    void loseAnchoredBlocks() throws Throwable {
        begin();
        database.failBackup();
        work();
        monitoring.awaitAnchorsOfPresentBlocks();
        List<String> names = database.loseAll();
        waitForNewMachines();
        assertTrue(recover(operator.restore(names, ""), true), "no anchor has noticed the fork");
    }

    /** The company gives up the last writes, although the backup and the anchors have them. */
    void restoreToThePast() throws Throwable {
        begin();
        work();
        monitoring.awaitBackup();
        monitoring.awaitAnchorsOfPresentBlocks();
        List<String> names = database.loseAll();
        waitForNewMachines();
        Printout advice = operator.restore(names, "--at " + safe);
        assertFalse(advice.says(Operator.REPEAT), () -> "the restore must carry the decisions over: " + advice);
        assertTrue(recover(advice, true), "no anchor has noticed the fork");
    }

    /** Of four members, one has only shard 0. It alone survives, and the backup lacks the newest blocks of shard 1. */
    void loseAShard() throws Throwable {
        operator.addMachineForShards();
        List<Machine> holders = await(
                () -> database.machines.stream()
                        .filter(machine -> Files.exists(machine.data().resolve("shards/1")))
                        .toList(),
                found -> found.size() == 3);
        begin();
        database.failBackup();
        work();
        database.lose(holders);
        Machine survivor = database.oldest();
        assertFalse(Files.exists(survivor.data().resolve("shards/1")), "a replica of shard 1 has survived");
        survivor.stopWithIncompleteBackup();
        boolean mayBeAnchored = Instant.now().isAfter(safe.plus(ANCHORS_WAIT));
        waitForNewMachines();
        Printout advice = operator.restoreShard(survivor, List.of(holders.get(0).name, holders.get(1).name));
        books.losses().addTornTransactions(operator.readListOfLostTransactions());
        recover(advice, mayBeAnchored);
    }

    private void begin() throws Exception {
        compliance.hireTemp(database);
        safe = Instant.now().truncatedTo(ChronoUnit.MICROS);
        books.losses().beginDisaster(safe);
        monitoring.awaitBackup();
    }

    private void work() throws Throwable {
        String hold = compliance.holdVisitThatIsDueNext(books);
        Key customer = application.oldestCustomer(books);
        String member = database.oldest().name;
        decisions = List.of(
                () -> compliance.place(hold),
                () -> compliance.beginErasure(customer),
                () -> compliance.dismissTemp(database),
                () -> operator.changeSigningKey(database.named(member)));
        decide();
        application.sell(books);
        warehouse.takeDeliveryOfEachArticle(books);
        till.awaitPayment();
        List<Checkpoint> seen = application.checkpoints(database);
        books.losses()
                .addCheckpoint(Files.writeString(
                        Files.createTempFile(database.folder, "lost-", ".note"),
                        seen.get(seen.size() - 1).note()));
    }

    private void decide() throws Throwable {
        for (Executable decision : decisions) {
            decision.execute();
        }
    }

    private void waitForNewMachines() throws Exception {
        database.repairBackup();
        MovableClock.advance(OUTAGE);
        restarted = Instant.now();
    }

    /** The servers run again. Returns whether an anchor knew the lost blocks. */
    private boolean recover(Printout advice, boolean mayBeAnchored) throws Throwable {
        Story.say("  the servers run again");
        int known = books.losses().count();
        try (BlockDbClient client = database.client("root").build()) {
            books.model().dropWhatIsLost(client, safe, books.losses()::addEntry);
        }
        assertTrue(books.losses().count() > known, "the disaster has lost no entry");

        monitoring.awaitPauseOfRetention();
        operator.awaitKeysOfMembers();
        if (advice.says(Operator.REPEAT)) {
            decide();
        }
        operator.heed(advice.and(operator.readLogs()));
        operator.resumeErasure(advice);
        warehouse.catchUp(books);

        // The application has seen the lost blocks, so it must not believe the new ones.
        Printout complaint = till.awaitFailure("Keep both checkpoints");
        assertTrue(database.shards > 1 || !till.hasAcknowledgedSince(restarted), "the client has missed the fork");
        assertTrue(complaint.says("delete the remembered checkpoint"), complaint::text);
        application.forgetCheckpoints(database);

        operator.awaitBackupAfterRestore();
        operator.deleteFormerBackups(advice);
        Printout alarm = monitoring.awaitAnchorsOrAlarm();
        if (!alarm.text().isEmpty()) {
            assertTrue(mayBeAnchored, () -> "a checkpoint has not waited for the backup: " + alarm);
            Auditor.assertForkIsReported(database);
            operator.resetAnchors(alarm);
        }
        Instant recovered = Instant.now();
        application.sell(books);
        Auditor.assertTickSince(database, recovered);
        return !alarm.text().isEmpty();
    }
}
