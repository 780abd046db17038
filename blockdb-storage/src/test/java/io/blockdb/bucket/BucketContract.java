package io.blockdb.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What every bucket does. */
abstract class BucketContract {
    abstract Bucket newBucket() throws Exception;

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    static List<Bucket.Version> versions(Bucket bucket, String prefix) throws IOException {
        List<Bucket.Version> versions = new ArrayList<>();
        bucket.versions(prefix, versions::add);
        return versions;
    }

    @Test
    void anObjectIsWrittenOnce() throws Exception {
        Bucket bucket = newBucket();
        assertNull(bucket.get("a/b", 10));
        assertTrue(bucket.put("a/b", bytes("first")));
        assertTrue(bucket.put("a/b", bytes("first")));
        for (String other : List.of("other", "1", "a longer one")) {
            assertFalse(bucket.put("a/b", bytes(other)));
        }
        assertArrayEquals(bytes("first"), bucket.get("a/b", 5));
        assertTrue(assertThrows(IOException.class, () -> bucket.get("a/b", 4))
                .getMessage()
                .contains("longer than expected"));
        assertEquals(1, versions(bucket, "").size());
    }

    @Test
    @Tag("gate")
    void listsNamesThatNeedEscapingInPages() throws Exception {
        checkListings(newBucket());
    }

    static void checkListings(Bucket bucket) throws IOException {
        List<String> names = new ArrayList<>();
        for (String name : List.of("a b", "a+b", "a%20b", "a&b=c", "a<b>", "a?b#c", "a*~'(", "a:b@c", "z")) {
            names.add("d/1/" + name);
            names.add("d/2/" + name);
        }
        names.sort(Buckets.ORDER);
        for (String name : names) {
            bucket.put(name, bytes(name));
        }
        bucket.put("e/outside", bytes(""));
        assertEquals(names, bucket.list("d/", "", 100));
        for (int i = 0; i < names.size(); i++) {
            assertEquals(names.subList(i + 1, Math.min(names.size(), i + 4)), bucket.list("d/", names.get(i), 3));
            assertArrayEquals(bytes(names.get(i)), bucket.get(names.get(i), 100));
        }
        assertEquals(List.of("d/2/a+b"), bucket.list("d/2/a+", "", 100));
        assertEquals(List.of(), bucket.list("f/", "", 100));
        assertEquals(
                names,
                versions(bucket, "d/").stream()
                        .map(Bucket.Version::name)
                        .sorted(Buckets.ORDER)
                        .toList());
    }

    @Test
    void deletesOnlyTheNamedObject() throws Exception {
        Bucket bucket = newBucket();
        bucket.put("a/1", bytes("one"));
        bucket.put("a/12", bytes("twelve"));
        bucket.delete("a/1");
        bucket.delete("a/1");
        bucket.delete("never/there");
        assertEquals(List.of("a/12"), bucket.list("", "", 10));
        assertArrayEquals(
                bytes("twelve"),
                bucket.get("a/12", versions(bucket, "a/").get(0).id(), 10));
    }

    @Test
    void refusesNamesThatLeaveThePrefix() throws Exception {
        Bucket bucket = newBucket();
        for (String name : List.of("", "/a", "a/", "a//b", "../a", "a/./b", "a\nb", "a\\b")) {
            assertThrows(IllegalArgumentException.class, () -> bucket.put(name, bytes("")), name);
        }
    }

    @Test
    void deletesListedVersionsTogether() throws Exception {
        Bucket bucket = newBucket();
        for (String name : List.of("a/1", "a/b/<&>", "c")) {
            bucket.put(name, bytes(name));
        }
        List<Bucket.Version> listed = versions(bucket, "a/");
        assertEquals(List.of(3L, 7L), listed.stream().map(Bucket.Version::size).toList());
        assertEquals(List.of(), bucket.deleteVersions(listed));
        assertEquals(List.of(), bucket.deleteVersions(listed));
        assertNull(bucket.selfTest("a/"));
        assertEquals(List.of("c"), bucket.list("", "", 10));
    }

    @Test
    @Tag("gate")
    void readsRanges() throws Exception {
        checkRanges(newBucket());
    }

    static void checkRanges(Bucket bucket) throws IOException {
        assertNull(bucket.readRange("a", null, 0, 4));
        bucket.put("a", bytes("-".repeat(100_000) + "0123456789"));
        assertArrayEquals(bytes("--"), bucket.readRange("a", null, 0, 2));
        assertArrayEquals(
                bytes("2345"),
                bucket.readRange("a", versions(bucket, "a").get(0).id(), 100_002, 4));
        assertArrayEquals(bytes("89"), bucket.readRange("a", null, 100_008, 4));
        assertArrayEquals(bytes(""), bucket.readRange("a", null, 100_010, 4));
        assertArrayEquals(bytes(""), bucket.readRange("a", null, 200_000, 4));
    }
}
