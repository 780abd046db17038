package io.blockdb.base;

import static io.blockdb.proof.Refusals.assertIllegal;
import static io.blockdb.proof.Refusals.assertRange;
import static io.blockdb.proof.SmallLedger.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Bytes are accepted up to their limits, and no further. */
class DecodingTest {
    private static ByteReader reader(String hex) {
        return new ByteReader("file", 0, HexFormat.of().parseHex("00" + hex + "00"), 1, hex.length() / 2);
    }

    @Test
    void aReaderStaysWithinItsPiece() throws IOException {
        assertEquals(128, reader("8001").varint(128, "count"));
        assertEquals(0, reader("00000000").length32("length"));
        assertEquals(1, reader("00000001").length32("length"));
        assertEquals("", reader("00").text());
        assertEquals("a", reader("0161").text());
        assertEquals(2, reader("0161").remaining());
        new ByteReader("file", 0, new byte[0], 0, 0).expectEnd("piece");
        for (Executable read : List.<Executable>of(
                () -> reader("8001").varint(127, "count"),
                () -> reader("80".repeat(9) + "00").varint(),
                () -> reader("80000000").length32("length"),
                () -> reader("0261").text(),
                () -> reader("00").expectEnd("piece"))) {
            assertThrows(CorruptionException.class, read);
        }
        assertThrows(IndexOutOfBoundsException.class, () -> new ByteReader("file", 0, new byte[1], 1, 1));
    }

    @Test
    void damageIsTheSameIfFileAndOffsetAre() throws IOException {
        ByteReader in = reader("0000");
        assertEquals(1, in.skip(1));
        CorruptionException damage = in.corrupt(1, "bad");
        assertTrue(damage.isAt(new CorruptionException("file", 1, 0, "worse")));
        assertFalse(damage.isAt(new CorruptionException("file", 0, 1, "bad")));
        assertFalse(damage.isAt(new CorruptionException("other", 1, 1, "bad")));
    }

    @Test
    void timesHaveMicrosecondsAndLedgerIdsSixteenBytes() {
        assertEquals(1_000_002, TimeText.parse("1970-01-01T01:00:01.000002" + ZoneNames.toOffset("CET")));
        assertEquals("1970-01-01T00:00:01.000002Z", TimeText.of(1_000_002));
        assertRange(16, 16, length -> LedgerId.of(new byte[(int) length]).toBytes());
    }

    @Test
    void aWriterChangesOnlyWhatItHasWritten() {
        ByteWriter out = new ByteWriter(0).i64(-1);
        out.truncate(8);
        out.truncate(0);
        out.zeros(1).varint(0).varint(128).u16(1).text("a").i32(0).setI32(8, 7);
        assertEquals("000080010001016100000007", HexFormat.of().formatHex(out.toBytes()));
        assertThrows(IndexOutOfBoundsException.class, () -> out.setI32(9, 7));
        assertThrows(IndexOutOfBoundsException.class, () -> out.truncate(13));
    }

    @Test
    void pointsOfALedgerDifferIfAnyByteDoes() throws IOException {
        String zeros = "00".repeat(LedgerPoint.ENCODED_LENGTH);
        LedgerPoint genesis = LedgerPoint.decode(reader(zeros));
        assertEquals(genesis, LedgerPoint.decode(reader(zeros)));
        for (int i = 0; i < zeros.length(); i += 2) {
            LedgerPoint other = LedgerPoint.decode(reader(zeros.substring(0, i) + "01" + zeros.substring(i + 2)));
            assertNotEquals(genesis, other);
            assertEquals(i >= 2 * Long.BYTES, other.isGenesis());
        }
    }

    @Test
    void utf8IsValidWhereTheJdkSaysSo() {
        for (String first : List.of("00", "80", "c1", "c2", "df", "e0", "ed", "ef", "f0", "f4", "f5")) {
            for (String second : List.of("", "7f", "80", "8f", "90", "9f", "a0", "bf", "c0")) {
                for (String rest : List.of("", "80", "41", "8080", "8041")) {
                    byte[] input = HexFormat.of().parseHex(first + second + rest);
                    String text = new String(input, UTF_8);
                    boolean valid = Arrays.equals(input, Utf8.encode(text));
                    assertEquals(valid, Utf8.isValid(input, 0, input.length), first + second + rest);
                    assertEquals(valid ? text : null, Utf8.decode(input));
                }
            }
        }
        assertNull(Utf8.encode("a\ud800"));
        assertEquals(3, Utf8.characters(bytes("ab€"), 0, 5));
        assertEquals(2, Utf8.invalidAt(bytes("ab€"), 0, 4));
        assertNull(Utf8.encode("\ud800"));
        assertIllegal(() -> Author.onBehalfOf("\ufffdda", null));
    }

    @Test
    void aKeyOfTheIndexBelongsToOneTable() {
        TableName table = TableName.of("ab");
        byte[] key = bytes("-ab\0k");
        assertEquals(table, TableName.ofIndexKey(key, 1, 4));
        assertIllegal(() -> TableName.ofIndexKey(key, 1, 1));
        assertTrue(table.isPrefixOf(key, 1, 3));
        assertFalse(table.isPrefixOf(key, 0, 3));
        assertFalse(table.isUtf8(key, 0, 2));
        assertArrayEquals(bytes("ab\1"), table.indexKeyBehindAll());
        assertRange(1, 255, length -> TableName.of("t".repeat((int) length)));
        assertIllegal(() -> TableName.of("a\0b"));
    }
}
