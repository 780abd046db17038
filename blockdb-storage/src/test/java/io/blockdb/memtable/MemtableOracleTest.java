package io.blockdb.memtable;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares a memtable with sorted maps, with random inserts and random moves of open cursors between them. */
class MemtableOracleTest {
    private record Place(byte[] key, long sequence) {}

    private static final Comparator<Place> ORDER = Comparator.comparing(Place::key, Arrays::compareUnsigned)
            .thenComparing(Comparator.comparingLong(Place::sequence).reversed());

    private final Random random = Seed.random();
    private Memtable memtable = new Memtable();
    /** A prefix that some keys have. */
    private byte[] beginning = {};

    private final List<TableName> tables = List.of(TableName.of("_t"), TableName.of("t"), TableName.of("t2"));
    private final Map<TableName, NavigableMap<Place, byte[]>> oracle = new TreeMap<>();
    private final List<Walker> walkers = new ArrayList<>();

    /** Creates a key. With a small alphabet, keys are often prefixes of each other and share their first words. */
    private byte[] key(byte[] alphabet) {
        byte[] rest = letters(alphabet);
        if (random.nextBoolean()) {
            return rest;
        }
        byte[] key = Arrays.copyOf(beginning, beginning.length + rest.length);
        System.arraycopy(rest, 0, key, beginning.length, rest.length);
        return key;
    }

    private byte[] letters(byte[] alphabet) {
        byte[] key = new byte[1 + random.nextInt(random.nextInt(4) == 0 ? 40 : 10)];
        for (int i = 0; i < key.length; i++) {
            key[i] = alphabet.length == 0 ? (byte) random.nextInt(256) : alphabet[random.nextInt(alphabet.length)];
        }
        return key;
    }

    @Test
    void fewLettersAndManyRevisions() throws IOException {
        run(new byte[] {0, -1}, 4_000);
    }

    @Test
    void zerosOnly() throws IOException {
        run(new byte[] {0}, 2_000);
    }

    @Test
    void allBytes() throws IOException {
        run(new byte[0], 4_000);
    }

    @Test
    void textWithSignBits() throws IOException {
        run(new byte[] {'a', 0x7f, -128, 'b'}, 4_000);
    }

    @Test
    void enoughKeysToSplitInnerNodes() throws IOException {
        beginning = letters(new byte[0]);
        run(new byte[] {0, 'a', -1}, 40_000);
    }

    @Test
    void keysWithACommonPrefix() throws IOException {
        for (byte[] alphabet : List.of(new byte[] {0, -1}, new byte[] {0}, new byte[0], new byte[] {'a', 0x7f, -128})) {
            oracle.clear();
            walkers.clear();
            beginning = letters(alphabet);
            memtable = new Memtable();
            run(alphabet, 2_000);
        }
    }

    /** The entries of a list often share a key or a node, and split the nodes that were found for later ones. */
    @Test
    @Tag("gate")
    void prefetchedEntries() throws IOException {
        beginning = letters(new byte[0]);
        for (byte[] alphabet : List.of(new byte[] {0, 'a', -1}, new byte[] {0}, new byte[0])) {
            oracle.clear();
            walkers.clear();
            memtable = new Memtable();
            run(alphabet, 100);
            for (int round = 0; round < 150; round++) {
                insertList(alphabet, 1 + random.nextInt(200));
            }
            for (TableName table : tables) {
                Walker walker = new Walker(table);
                for (int i = 0; i < 1_000; i++) {
                    get(alphabet);
                    walker.move(alphabet);
                }
                walker.walkBothWays();
            }
        }
    }

    /** Keys that come in their order are not in the hash table at once. */
    @Test
    void keysMostlyInOrder() {
        TableName table = tables.get(1);
        Map<Integer, Long> newest = new HashMap<>();
        int highest = 0;
        for (long sequence = 0; sequence < 20_000; sequence++) {
            highest += 1 + random.nextInt(2);
            int number = random.nextInt(50) == 0 ? Math.max(0, highest - random.nextInt(100)) : highest;
            memtable.insert(table, key(number), 0, 12, sequence, beginning, 0, 0);
            newest.put(number, sequence);
            for (int sought : new int[] {number, highest + 5 - random.nextInt(100), random.nextInt(highest)}) {
                IndexHit hit = memtable.get(table, key(sought), Long.MAX_VALUE);
                boolean[] present = {false};
                memtable.markPresent(table, new byte[][] {key(sought)}, present);
                assertEquals(newest.get(sought), hit == null ? null : hit.sequence());
                assertEquals(hit != null, present[0]);
            }
        }
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(12).putInt(8, number).array();
    }

    private record Put(TableName table, byte[] key) implements KeyedEntry {}

    private void insertList(byte[] alphabet, int count) {
        List<Put> puts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            TableName table = tables.get(random.nextInt(8) == 0 ? random.nextInt(tables.size()) : 1);
            puts.add(i > 0 && random.nextInt(8) == 0 ? puts.get(i - 1) : new Put(table, key(alphabet)));
        }
        for (int i = 0; i < count; i++) {
            Put put = puts.get(i);
            long sequence = 3 * memtable.entryCount() + 1;
            memtable.prefetch(puts, i);
            memtable.insert(put.table, put.key, 0, put.key.length, sequence, put.key, 0, put.key.length);
            entries(put.table).put(new Place(put.key, sequence), put.key);
        }
    }

    private void run(byte[] alphabet, int steps) throws IOException {
        for (TableName table : tables) {
            oracle.put(table, new TreeMap<>(ORDER));
            walkers.add(new Walker(table));
        }
        int inserted = 0;
        for (int step = 0; step < steps; step++) {
            if (random.nextInt(3) == 0) {
                insert(alphabet, inserted++);
            }
            get(alphabet);
            walkers.get(random.nextInt(walkers.size())).move(alphabet);
        }
        assertEquals(inserted, memtable.entryCount());
        assertEquals(tables, memtable.tables());
        for (Walker walker : walkers) {
            walker.walkBothWays();
        }
    }

    private void insert(byte[] alphabet, int number) {
        TableName table = tables.get(number < tables.size() ? number : random.nextInt(tables.size()));
        NavigableMap<Place, byte[]> expected = entries(table);
        byte[] key = !expected.isEmpty() && random.nextInt(3) == 0 ? someKey(expected) : key(alphabet);
        byte[] value = new byte[random.nextInt(60)];
        random.nextBytes(value);
        long sequence = 3L * number + 1;
        memtable.insert(table, key, 0, key.length, sequence, value, 0, value.length);
        expected.put(new Place(key, sequence), value);
    }

    private void get(byte[] alphabet) {
        TableName table = tables.get(random.nextInt(tables.size()));
        Place place = place(table, alphabet);
        Map.Entry<Place, byte[]> expected = entries(table).ceilingEntry(place);
        IndexHit hit = memtable.get(table, place.key, place.sequence);
        if (expected == null || !Arrays.equals(expected.getKey().key, place.key)) {
            assertNull(hit);
        } else {
            assertNotNull(hit);
            assertEquals(expected.getKey().sequence, hit.sequence());
            assertArrayEquals(
                    expected.getValue(), Arrays.copyOfRange(hit.array(), hit.offset(), hit.offset() + hit.length()));
        }
    }

    private Place place(TableName table, byte[] alphabet) {
        NavigableMap<Place, byte[]> expected = entries(table);
        byte[] key = !expected.isEmpty() && random.nextBoolean() ? someKey(expected) : key(alphabet);
        long sequence = random.nextInt(3) == 0 ? Long.MAX_VALUE : random.nextInt(4_000);
        return new Place(key, sequence);
    }

    private byte[] someKey(NavigableMap<Place, byte[]> entries) {
        Map.Entry<Place, byte[]> near = entries.ceilingEntry(new Place(new byte[] {(byte) random.nextInt(256)}, 0));
        return (near == null || random.nextInt(4) == 0 ? entries.lastKey() : near.getKey()).key;
    }

    private NavigableMap<Place, byte[]> entries(TableName table) {
        NavigableMap<Place, byte[]> entries = oracle.get(table);
        assertNotNull(entries);
        return entries;
    }

    /** A cursor and its expected position. */
    private final class Walker {
        private final TableName table;
        private final NavigableMap<Place, byte[]> expected;
        private final EntryCursor cursor;
        private @Nullable Place at;

        Walker(TableName table) {
            this.table = table;
            this.expected = entries(table);
            this.cursor = memtable.cursor(table);
        }

        void move(byte[] alphabet) throws IOException {
            Place target = place(table, alphabet);
            boolean moved;
            int choice = random.nextInt(10);
            if (at != null && choice < 3) {
                at = expected.higherKey(at);
                moved = cursor.next();
            } else if (at != null && choice < 6) {
                at = expected.lowerKey(at);
                moved = cursor.previous();
            } else if (choice < 8) {
                at = expected.ceilingKey(target);
                moved = cursor.seek(target.key, target.sequence);
            } else if (choice < 9) {
                at = expected.lowerKey(target);
                moved = cursor.seekBefore(target.key, target.sequence);
            } else if (random.nextBoolean()) {
                at = expected.isEmpty() ? null : expected.firstKey();
                moved = cursor.first();
            } else {
                at = expected.isEmpty() ? null : expected.lastKey();
                moved = cursor.last();
            }
            assertEquals(moved, cursor.valid());
            check();
        }

        private void check() {
            assertEquals(at != null, cursor.valid());
            if (at != null) {
                byte[] key = cursor.keyArray();
                byte[] value = cursor.valueArray();
                assertEquals(at.sequence, cursor.sequence());
                assertArrayEquals(
                        at.key, Arrays.copyOfRange(key, cursor.keyOffset(), cursor.keyOffset() + cursor.keyLength()));
                assertArrayEquals(
                        expected.get(at),
                        Arrays.copyOfRange(value, cursor.valueOffset(), cursor.valueOffset() + cursor.valueLength()));
            }
        }

        void walkBothWays() throws IOException {
            cursor.first();
            for (Place place : expected.keySet()) {
                at = place;
                check();
                cursor.next();
            }
            assertFalse(cursor.valid());
            cursor.last();
            for (Place place : expected.descendingKeySet()) {
                at = place;
                check();
                cursor.previous();
            }
            assertFalse(cursor.valid());
            assertTrue(cursor.seek(new byte[0], 0), "an empty key sorts first");
            assertEquals(expected.firstKey().sequence, cursor.sequence());
            assertFalse(cursor.seekBefore(new byte[0], 0));
        }
    }
}
