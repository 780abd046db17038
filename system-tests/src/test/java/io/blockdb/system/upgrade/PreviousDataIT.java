package io.blockdb.system.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.WriteBatch;
import io.blockdb.system.fixtures.ClusterMember;
import io.blockdb.system.fixtures.PreviousRelease;
import io.blockdb.testing.Directories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** This build takes over the data of the previous release, which can take it back. */
@Tag("previous-release")
@Timeout(600)
final class PreviousDataIT extends TwoReleases {
    /** Commands whose answers show the whole past. */
    private static final String QUESTIONS = """
            log --output csv
            history ada --table people --output csv
            scan --table people --output csv
            find people --where 'city = "Bern"' --output csv
            scan --table _tables --output csv
            history people --table _retention --output csv
            scan --table _indexes --output csv
            hold list --output csv
            erase --list --output csv
            """;

    @Test
    void opensVerifiesAndRestoresItsDatabase() throws Exception {
        // The small memtable leaves index files of that release.
        session(
                previous,
                "-d data --memtable-size 4KB",
                PAST
                        + IntStream.range(0, 100)
                                .mapToObj(i -> "put key-" + i + " " + "v".repeat(10 * i + 1))
                                .collect(Collectors.joining("\n")));
        run(previous, "cli " + erasure("-d ./data", "bob"));
        run(previous, """
                cli -d data receipt ada --table people > first.json
                cli -d data key > first.vkey
                cli -d data key rotate
                cli -d data put after rotation
                cli -d data receipt after > second.json
                cli -d data evidence --table people --output people.html --yes
                cli -d data key > all.vkey
                cli -d data checkpoint > old.note
                cli -d data backup copy --copy --with-keys
                """);
        String past = session(previous, "-d data", QUESTIONS);
        Stream.of("Basel", "Chur", "request-17", "court order", "rotation")
                .forEach(text -> assertTrue(past.contains(text), past));
        backUpContinuously();

        here(0, "check ./first.json --key ./first.vkey");
        here(0, "check ./second.json --key ./all.vkey");
        here(0, "check ./people.html --key ./all.vkey");
        here(0, "-d ./from-copy restore ./copy");
        here(0, "-d ./from-continuous restore ./continuous --key ./all.vkey");
        Directories.delete(temp.resolve("from-continuous/keys"));
        Directories.copy(temp.resolve("data/keys"), temp.resolve("from-continuous/keys"));
        for (String directory : List.of("data", "from-copy", "from-continuous")) {
            String in = "-d ./" + directory;
            here(0, in + " verify --checkpoint ./old.note");
            assertEquals(past, session(CURRENT, in, QUESTIONS), directory);
            assertEquals(List.of(), Directories.filesWith(temp.resolve(directory), ERASED));
            assertRefused("case-17", erasure(in, "ada"));
            assertRefused("by_number", in + " put i2 {\"number\":1,\"total\":5} --table invoices");
            assertRefused("total > 0", in + " put i2 {\"number\":2,\"total\":0} --table invoices");
            here(0, in + " put zoe {} --table people");
            Files.writeString(
                    temp.resolve("new.json"),
                    here(0, in + " receipt zoe --table people").out());
            run(previous, "cli check new.json --key all.vkey");
            here(0, in + " verify --checkpoint ./old.note");
        }
    }

    @Test
    void thePreviousReleaseReadsOrCleanlyRejectsItsDatabaseAfterCompression() throws Exception {
        session(
                previous,
                "-d data",
                PAST
                        + IntStream.range(0, 200)
                                .mapToObj(i -> "put key-" + i + " value-" + i)
                                .collect(Collectors.joining("\n")));
        run(previous, "cli -d data backup copy");
        // A newer database would pack by itself.
        Packing packing = PreviousRelease.IS_BEFORE_0_5 ? Packing.AUTO : Packing.OFF;
        try (BlockDb db = BlockDb.open(
                temp.resolve("data"), Options.defaults().withSegmentSize(4096).withPacking(packing))) {
            for (int i = 0; db.stats().ledgerSegments() < 3; i++) {
                db.put(("later-" + i).getBytes(UTF_8), new byte[100]);
            }
        }
        String questions = QUESTIONS + "receipt ada --table people\nreceipt key-7";
        String answers = session(previous, "-d data", questions);
        Path first = temp.resolve("data/ledger/0000000001.seg");
        long size = Files.size(first);

        here(0, "-d ./data pack");
        assertTrue(Files.size(first) < size);
        assertEquals(answers, session(CURRENT, "-d data", questions));
        here(0, "-d ./data backup ./copy");
        here(0, "-d ./from-copy restore ./copy");
        for (String command : List.of(
                "-d data put a b", "-d data verify --repair", "-d from-copy get key-7", "-d old restore copy")) {
            if (PreviousRelease.IS_BEFORE_0_5) {
                String message = run(previous, "! cli " + command + " 2>&1");
                assertTrue(message.contains("version"), message);
            } else {
                run(previous, "cli " + command);
            }
        }
        here(0, "-d ./data verify");
    }

    @Test
    void warnsExactlyIfItCanNoLongerOpenItsDatabase() throws Exception {
        session(previous, "-d data", PAST);
        run(previous, "cli -d data backup copy --with-keys");
        here(0, "-d ./restored restore ./copy");
        Map<String, String> scripts = Map.of(
                "data", "cli -d data evidence -t people --from 2020-01-01 --yes --output people.html 2>&1",
                "restored", "echo put a b | cli -d restored interactive --bail 2>&1");
        for (Map.Entry<String, String> script : scripts.entrySet()) {
            String said = run(CURRENT, script.getValue());
            assertEquals(PreviousRelease.IS_BEFORE_0_5, said.contains("can no longer open it"), said);
            run(
                    previous,
                    (PreviousRelease.IS_BEFORE_0_5 ? "! " : "") + "cli -d " + script.getKey() + " get ada -t people");
        }
    }

    @Test
    void rebuildsAnIndexThatThisBuildHasConverted() throws Exception {
        session(previous, "-d data --memtable-size 4KB", PAST);
        run(previous, "cli -d data backup copy --with-keys");
        String warned = here(0, "-d ./data --memtable-size 4KB put a b").err();
        assertTrue(warned.contains("must rebuild the index"), warned);
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults().withMemtableSizeLimit(2 << 20))) {
            WriteBatch batch = new WriteBatch();
            IntStream.range(0, EVENTS)
                    .forEach(i -> batch.put(TableName.DEFAULT, eventKey(i).getBytes(UTF_8), event(i).getBytes(UTF_8)));
            db.write(batch);
        }
        here(0, "-d ./data backup ./copy");
        String questions = "get " + eventKey(7) + "\nscan --count\nfind people --where 'city = \"Bern\"' --output csv";
        String answers = session(CURRENT, "-d data", questions);
        assertTrue(answers.contains(event(7)), answers);
        Directories.copy(temp.resolve("data"), temp.resolve("repaired"));

        assertTrue(run(previous, "cli -d data get " + eventKey(7)).contains(event(7)));
        String refusal = run(previous, "! cli -d data verify 2>&1");
        assertTrue(refusal.contains("format version 3 is too new") && !refusal.contains(".sst"), refusal);
        assertEquals(3, manifestVersion(temp.resolve("data")));

        run(previous, "cli -d restored restore copy; cli -d repaired verify --repair");
        for (String directory : List.of("data", "restored", "repaired")) {
            assertEquals(answers, session(previous, "-d " + directory, questions), directory);
            run(previous, "cli -d %1$s put c d; cli -d %1$s verify".formatted(directory));
        }

        here(0, "-d ./data --memtable-size 4KB put e f");
        assertEquals(3, manifestVersion(temp.resolve("data")));
        here(0, "-d ./data backup ./copy");
        here(0, "-d ./data verify");
        here(0, "-d ./copy verify");
    }

    private void assertRefused(String reason, String command) {
        String message = here(1, command).err();
        assertTrue(message.contains(reason), message);
    }

    private void backUpContinuously() throws Exception {
        try (ClusterMember server = ClusterMember.prepare(1, temp).get(0)) {
            Directories.copy(temp.resolve("data"), server.directory());
            server.install(previous);
            server.launch("--backup-url", temp.resolve("continuous").toString());
            server.awaitServing();
            run(previous, "for try in $(seq 100); do cli backup verify continuous && exit; sleep 1; done; false");
            server.stop();
        }
    }
}
