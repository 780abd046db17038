package io.blockdb.cli.years;

import io.blockdb.cli.PostgresProcess;
import io.blockdb.client.Key;
import io.blockdb.testing.FakeS3;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.function.Executable;

/**
 * One company's database lives for ten years. A year has three seasons. In each, the company does its business, one
 * {@link Event} happens, and everything is checked. {@link TenYearsIT} starts this program in an empty folder.
 */
final class Story {
    /** Six seasons end four days before a certificate does, so the servers must warn of it. */
    private static final Duration SEASON = Duration.ofDays(121);

    private static final int SEASONS_A_YEAR = 3;
    private static final Duration TEN_YEARS = Duration.ofDays(3653);
    private static final Key FIRST_CONTRACT = Key.of(Application.CONTRACTS, "contract-1");

    private final Instant founded = Instant.now();
    private final Random random;
    private final Application application;
    private final Warehouse warehouse;

    /** The first database, and at last also the one that continues it. */
    private final List<Books> all = new ArrayList<>();

    private final Compliance compliance = new Compliance(all);
    private final List<Auditor> auditors = new ArrayList<>();

    /** The database to which the company writes. */
    private Books books;

    private Operator operator;
    private int seasons;

    private Story(Random random, PostgresProcess postgres) {
        this.random = random;
        this.application = new Application(random);
        this.warehouse = new Warehouse(postgres, random);
    }

    /** The only argument is the seed. */
    public static void main(String[] arguments) throws Throwable {
        try (FakeS3 s3 = new FakeS3();
                PostgresProcess postgres = new PostgresProcess();
                Deployment first = new Deployment("first", Release.PREVIOUS, 1, s3);
                Deployment sharded = new Deployment("sharded", Release.CURRENT, 2, s3)) {
            s3.pageSize(1000);
            new Story(new Random(Long.parseLong(arguments[0])), postgres).tell(first, sharded);
        }
    }

    private void tell(Deployment first, Deployment sharded) throws Throwable {
        List<Event> plan = Event.plan(random);
        foundCompany(first);

        // The first year gives the previous release a past.
        season(Event.CHANGE_SIGNING_KEYS);
        season(Event.ERASE_A_CUSTOMER);
        season(Event.PLACE_OR_RELEASE_HOLD);
        season("upgrade", operator::upgrade);

        for (Event event : plan) {
            season(event);
        }

        season("continue with shards", () -> continueIn(sharded));
        season(Event.ERASE_A_CUSTOMER);
        season(Event.PLACE_OR_RELEASE_HOLD);
    }

    private void foundCompany(Deployment database) throws Exception {
        operator = new Operator(database);
        operator.installServer();
        operator.addPrincipal("shop", "admin");
        operator.addPrincipal("follower", "admin");
        operator.addPrincipal("auditor", "auditor", "reader");
        books = new Books(database, new Model());
        all.add(books);
        application.setUp(database);
        compliance.lengthenPeriods(database);
        application.sell(books);
        warehouse.open(books);
    }

    private void season(Event event) throws Throwable {
        season(
                event.name(),
                switch (event) {
                    case BECOME_A_CLUSTER -> operator::formCluster;
                    case RETIRE_A_MACHINE -> operator::retireOldestMachine;
                    case LOSE_A_MACHINE -> operator::replaceLostMachine;
                    case LOSE_A_DISK -> operator::replaceLostDisk;
                    case CHANGE_SIGNING_KEYS -> operator::changeSigningKeys;
                    case CHANGE_BACKUP_KEY -> operator::changeBackupKey;
                    case RENEW_CERTIFICATE -> operator::renewCertificate;
                    case REPLACE_AUTHORITY -> operator::replaceAuthority;
                    case RESTART_APPLICATION -> () -> application.setUp(books.database());
                    case MIGRATE_POSTGRESQL -> () -> warehouse.migrate(books);
                    case PLACE_OR_RELEASE_HOLD -> this::placeOrReleaseHold;
                    case ERASE_A_CUSTOMER -> () -> compliance.eraseCustomer(application.customers.remove(0));
                    case RUN_A_CAMPAIGN -> () -> application.runCampaign(books);
                    case LOSE_EVERYTHING -> operator::loseAllMachinesAndRestore;
                });
    }

    private void season(String title, Executable event) throws Throwable {
        seasons++;
        pass(SEASON);
        say(title);
        application.sell(books);
        warehouse.takeDelivery(books);
        event.execute();
        new Monitoring(books.database()).awaitHealthy();
        if (seasons % SEASONS_A_YEAR == 0) {
            closeYear();
        }
        checkEverything();
    }

    /** Meanwhile retention erases, and the operator renews a certificate of which the servers warn. */
    private void pass(Duration time) throws Exception {
        for (Books each : all) {
            new Monitoring(each.database()).awaitAnchors();
        }
        MovableClock.advance(time);
        for (Books each : all) {
            Monitoring monitoring = new Monitoring(each.database());
            if (monitoring.warnsOfCertificate()) {
                new Operator(each.database()).renewCertificate();
            }
            monitoring.awaitHealthy();
        }
        compliance.awaitRetention();
    }

    private void placeOrReleaseHold() throws Exception {
        compliance.placeOrReleaseHold(application.customers.get(0));
        // Retention rests for a minute between two rounds.
        pass(Duration.ofMinutes(1));
    }

    /** new-database.md. The programs are admins, so they stop writing to the old database and lose no role there. */
    private void continueIn(Deployment next) throws Exception {
        Deployment old = books.database();
        operator = new Operator(next);
        operator.installCluster();
        for (String principal : List.of("shop", "follower", "auditor")) {
            operator.addPrincipal(principal);
        }
        old.admin().run("export --definitions --output move.jsonl");
        next.admin().run("import --definitions move.jsonl");
        Files.delete(Path.of("move.jsonl"));
        books = new Books(next, books.model().importedBy("root"));
        all.add(books);
        application.setUp(next);

        Path link = next.terminal("auditor").save(Path.of("previous.note"), "checkpoint --previous");
        old.terminal("auditor").run("verify --checkpoint %s --verifier-key %s", link, old.publicKeys);
    }

    private void closeYear() throws Exception {
        int year = seasons / SEASONS_A_YEAR;
        say("close year " + year);
        new Monitoring(books.database()).awaitAnchors();
        operator.verifyDisksAndBackup();
        Auditor auditor = new Auditor("auditor-" + year, books.database(), application);
        for (Auditor earlier : auditorsOf(books)) {
            auditor.compareWith(earlier);
        }
        auditors.add(auditor);
    }

    private void checkEverything() throws Exception {
        for (Books each : all) {
            // The first contract must stay for ten years. In the new database they begin again.
            if (each.equals(all.get(0)) && Instant.now().isAfter(founded.plus(TEN_YEARS))) {
                compliance.erase(each, FIRST_CONTRACT);
            } else {
                compliance.assertKept(each, FIRST_CONTRACT);
            }
            Future<Books> content = startToCompare(each);
            each.awaitOnlyErasedValuesGone();
            Monitoring monitoring = new Monitoring(each.database());
            monitoring.awaitHealthy();
            monitoring.awaitAnchors();
            for (Auditor auditor : auditorsOf(each)) {
                auditor.checkWhatTheyKept();
                auditor.auditAnchors();
            }
            content.get();
        }
    }

    /** After the campaign, comparing all records takes seconds in every season. So the other checks run meanwhile. */
    private Future<Books> startToCompare(Books compared) {
        FutureTask<Books> comparison = new FutureTask<>(() -> {
            compared.assertContent(random);
            return compared;
        });
        new Thread(comparison, "comparison").start();
        return comparison;
    }

    private List<Auditor> auditorsOf(Books audited) {
        return auditors.stream()
                .filter(auditor -> auditor.audits(audited.database()))
                .toList();
    }

    /** The time is that of the servers' logs. */
    private static void say(String text) {
        System.out.println(Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + text);
    }
}
