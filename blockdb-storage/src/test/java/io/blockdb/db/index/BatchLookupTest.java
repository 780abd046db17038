package io.blockdb.db.index;

import static io.blockdb.db.EngineAccess.stateOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SstableFormat;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the lookup of many keys at once with that of each key alone, in an index of many small files. */
@Tag("gate")
class BatchLookupTest {
    private static final Path DATA = Path.of("/data");
    private static final TableName VERSIONS = TableName.of("versions");
    private static final List<TableName> TABLES = List.of(TableName.of("before"), TableName.DEFAULT, VERSIONS);
    private static final List<String> PREFIXES = List.of("", "a", "tenant/1/invoices/", "tenant/2/invoices/", "\u00ff");
    private static final byte[] VALUE = {1};
    private static final long NOW = 1_000_000;

    private final Random random = Seed.random();
    private final MemoryFileSystem files = new MemoryFileSystem();
    private final List<byte[]> keys = new ArrayList<>();
    private final Options tiny = Options.defaults()
            .withDiskReserve(0)
            .withMemtableSizeLimit(64 << 10)
            .withSstableSize(4 << 10)
            .withPageCacheSize(random.nextBoolean() ? 16 << 10 : 1 << 20)
            .withEnvironment(new Environment(files, () -> NOW, new Random(1)::nextBytes));

    private BlockDb create() throws IOException {
        BlockDb db = BlockDb.open(DATA, tiny);
        db.createTable(VERSIONS, TablePolicy.VERSIONED, false);
        return db;
    }

    private byte[] freshKey() {
        return (PREFIXES.get(random.nextInt(PREFIXES.size())) + Long.toHexString(random.nextLong())).getBytes(UTF_8);
    }

    /** Writes new keys to random tables. In the versioned one, some of them expire and some are deleted. */
    private void write(BlockDb db, int count) throws IOException {
        WriteBatch puts = new WriteBatch();
        WriteBatch deletes = new WriteBatch();
        for (int i = 0; i < count; i++) {
            byte[] key = freshKey();
            keys.add(key);
            TableName table = TABLES.get(random.nextInt(TABLES.size()));
            if (table.equals(VERSIONS) && random.nextBoolean()) {
                puts.put(table, key, VALUE, 2 * NOW);
                deletes.delete(table, key);
            } else {
                puts.put(table, key, VALUE);
            }
        }
        db.write(puts);
        if (deletes.size() > 0) {
            db.write(deletes);
        }
    }

    /** Old and new keys, and those at which files begin and end. Sometimes they are neighbours. */
    private byte[][] someKeys(LsmIndex index, TableName table) {
        List<byte[]> chosen = new ArrayList<>();
        for (SstableInfo file : index.state().tables().version().files()) {
            for (byte[] end : List.of(file.smallestKey(), file.largestKey())) {
                if (table.isPrefixOf(end, 0, end.length)) {
                    chosen.add(Arrays.copyOfRange(end, table.indexPrefixLength(), end.length));
                }
            }
        }
        while (chosen.size() < AbsentKeyFilter.KEYS_MAX) {
            chosen.add(random.nextBoolean() ? freshKey() : keys.get(random.nextInt(keys.size())));
        }
        Collections.shuffle(chosen, random);
        if (random.nextBoolean()) {
            chosen.sort(Arrays::compareUnsigned);
        }
        int count = 1 + random.nextInt(random.nextBoolean() ? 10 : AbsentKeyFilter.KEYS_MAX);
        int from = random.nextInt(chosen.size() - count + 1);
        return chosen.subList(from, from + count).toArray(byte[][]::new);
    }

    @Test
    void itRulesOutNearlyAllAbsentKeysAndNoOther() throws IOException {
        try (BlockDb db = create()) {
            LsmIndex index = stateOf(db.engine()).index();
            int absent = 0;
            int ruledOut = 0;
            for (int round = 0; round < 120; round++) {
                write(db, 50 + random.nextInt(100));
                if (round == 80) {
                    new Quiet(db).await();
                    assertTrue(index.state().tables().version().level(2).size() > 4, "a deep level has several files");
                }
                TableName table = TABLES.get(random.nextInt(TABLES.size()));
                byte[][] asked = someKeys(index, table);
                boolean[] possible = AbsentKeyFilter.mayHave(index, table, asked);
                for (int i = 0; i < asked.length; i++) {
                    boolean present = index.get(table, asked[i], Long.MAX_VALUE) != null;
                    assertTrue(possible[i] || !present, new String(asked[i], UTF_8));
                    absent += present ? 0 : 1;
                    ruledOut += possible[i] ? 0 : 1;
                }
            }
            assertTrue(ruledOut > 0.95 * absent, ruledOut + " of " + absent);
        }
    }

    @Test
    void aBatchOfSeveralLookupsIsRefusedForTheKeysThatGetsFind() throws IOException {
        try (BlockDb db = create()) {
            for (int round = 0; round < 30; round++) {
                write(db, 100);
            }
            Collections.shuffle(keys, random);
            WriteBatch batch = new WriteBatch();
            List<Integer> existing = new ArrayList<>();
            for (byte[] key : keys) {
                if (db.get(key) != null) {
                    existing.add(batch.size());
                }
                batch.put(key, new byte[] {2});
            }
            // The last lookup then has no key of the first table.
            for (int i = 0; i < AbsentKeyFilter.KEYS_MAX; i++) {
                batch.put(VERSIONS, freshKey(), VALUE);
            }
            assertTrue(batch.size() > 3 * AbsentKeyFilter.KEYS_MAX);
            assertEquals(
                    existing,
                    assertThrows(DuplicateKeyException.class, () -> db.write(batch))
                            .operations());
        }
    }

    /** Each file gets one flipped bit in its last quarter, which has its filter. */
    @Test
    void damageHidesNoKey() throws IOException {
        try (BlockDb db = create()) {
            for (int round = 0; round < 100; round++) {
                write(db, 100);
            }
            new Quiet(db).await();
        }
        Options reading = tiny.withReadOnly(true);
        IndexVersion version;
        List<byte[]> present = new ArrayList<>();
        try (BlockDb db = BlockDb.open(DATA, reading)) {
            version = stateOf(db.engine()).index().state().tables().version();
            for (byte[] key : keys) {
                if (db.get(key) != null) {
                    present.add(key);
                }
            }
        }
        for (SstableInfo file : version.files()) {
            // The open reads the system tables, and would give a damaged index up.
            if (TableName.DEFAULT.isPrefixOf(file.smallestKey(), 0, file.smallestKey().length)
                    && TableName.DEFAULT.isPrefixOf(file.largestKey(), 0, file.largestKey().length)) {
                Path path = SstableFormat.path(DATA, file.fileNumber());
                byte[] content = files.content(path);
                content[content.length - 1 - random.nextInt(content.length / 4)] ^= (byte) (1 << random.nextInt(8));
                files.setContent(path, content);
            }
        }
        try (BlockDb db = BlockDb.open(DATA, reading)) {
            LsmIndex index = stateOf(db.engine()).index();
            int damaged = 0;
            for (int from = 0; from < present.size(); from += AbsentKeyFilter.KEYS_MAX) {
                byte[][] asked = present.subList(from, Math.min(present.size(), from + AbsentKeyFilter.KEYS_MAX))
                        .toArray(byte[][]::new);
                boolean[] possible = AbsentKeyFilter.mayHave(index, TableName.DEFAULT, asked);
                for (int i = 0; i < asked.length; i++) {
                    assertTrue(possible[i], new String(asked[i], UTF_8));
                    try {
                        assertTrue(index.get(TableName.DEFAULT, asked[i], Long.MAX_VALUE) != null);
                    } catch (CorruptionException e) {
                        damaged++;
                    }
                }
            }
            assertTrue(damaged > 0, "the single lookups report the damage");
        }
    }
}
