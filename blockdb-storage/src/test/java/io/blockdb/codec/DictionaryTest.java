package io.blockdb.codec;

import static io.blockdb.codec.Dictionary.SLACK;
import static io.blockdb.codec.Dictionary.VALUE_LENGTH_MAX;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.fixtures.ByteChanges;
import io.blockdb.db.fixtures.Events;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class DictionaryTest {
    private static final int ROUNDS = Sample.size(20_000, 500_000);
    private static final String LONG_PHRASE = "p".repeat(24);

    private final Random random = Seed.random();

    /** The code of {@code x} is 0, that of the end 10, and that of the phrase 110. The other bytes have 12 bits. */
    private static Dictionary simple(String phrase) throws CorruptionException {
        byte[] lengths = new byte[258];
        Arrays.fill(lengths, (byte) 12);
        lengths['x'] = 1;
        lengths[256] = 2;
        lengths[257] = 3;
        return Dictionary.of(List.of(phrase.getBytes(UTF_8)), lengths);
    }

    private static Dictionary ofEvents() throws CorruptionException {
        return DictionaryTrainer.train(
                LongStream.range(0, 200).mapToObj(Events::value).toList());
    }

    private static byte[] encode(DictionaryEncoder encoder, byte[] value) {
        byte[] out = new byte[3 + DictionaryEncoder.OUTPUT_LENGTH];
        return Arrays.copyOfRange(out, 3, encoder.encode(value, 0, value.length, out, 3));
    }

    /** Decodes between bytes that belong to other values. */
    private byte[] decode(Dictionary dictionary, byte[] coded) throws CorruptionException {
        byte[] in = new byte[2 + coded.length + Long.BYTES];
        random.nextBytes(in);
        System.arraycopy(coded, 0, in, 2, coded.length);
        byte[] out = new byte[5 + VALUE_LENGTH_MAX + SLACK];
        return Arrays.copyOfRange(out, 5, dictionary.decode(in, 2, 2 + coded.length, out, 5));
    }

    private void assertCodes(Dictionary dictionary, String value, String hex) throws CorruptionException {
        assertEquals(hex, HexFormat.of().formatHex(encode(new DictionaryEncoder(dictionary), value.getBytes(UTF_8))));
        assertEquals(value, new String(decode(dictionary, HexFormat.of().parseHex(hex)), UTF_8));
    }

    private void assertRejects(Dictionary dictionary, String hex, String reason) {
        CorruptionException e = assertThrows(
                CorruptionException.class,
                () -> decode(dictionary, HexFormat.of().parseHex(hex)));
        assertTrue(e.reason().contains(reason), e::reason);
    }

    @Test
    void codesAsTheFormatSays() throws CorruptionException {
        assertEquals(
                "00010461626364" + "0c".repeat(120) + "01" + "0c".repeat(135) + "0203",
                HexFormat.of().formatHex(simple("abcd").toBytes()));
        assertCodes(simple("abcd"), "", "01");
        assertCodes(simple("abcd"), "xabcd\0", "760001");
        assertCodes(simple(LONG_PHRASE), LONG_PHRASE + "x", "0302");
        assertCodes(simple(LONG_PHRASE.substring(1)), LONG_PHRASE.substring(1) + "x", "13");
    }

    @Test
    void rejectsValuesThatNoEncoderWrites() throws CorruptionException {
        assertRejects(simple("abcd"), "", "no end symbol");
        assertRejects(simple("abcd"), "0100", "does not end in its last byte");
        assertRejects(simple("abcd"), "ffff", "unknown code");
        assertEquals(VALUE_LENGTH_MAX, decode(simple("abcd"), HexFormat.of().parseHex("00".repeat(128) + "01")).length);
        assertRejects(simple("abcd"), "00".repeat(128) + "02", "more than 1024 bytes");
        assertRejects(simple(LONG_PHRASE), "03".repeat(43) + "01", "more than 1024 bytes");
    }

    @Test
    void asksForALongerOutputInsteadOfOverrunningIt() throws CorruptionException {
        Dictionary dictionary = simple(LONG_PHRASE);
        byte[] value = ("xx" + LONG_PHRASE + "yx").getBytes(UTF_8);
        byte[] coded = encode(new DictionaryEncoder(dictionary), value);
        byte[] in = Arrays.copyOf(coded, coded.length + Long.BYTES);
        for (int room = 0; room < value.length + SLACK; room++) {
            assertEquals(-1, dictionary.decode(in, 0, coded.length, new byte[room], 0));
        }
        assertEquals(value.length, dictionary.decode(in, 0, coded.length, new byte[value.length + SLACK], 0));
    }

    @Test
    void rejectsDictionariesBeyondTheLimits() {
        byte[] lengths = new byte[258];
        Arrays.fill(lengths, (byte) 8);
        assertThrows(CorruptionException.class, () -> Dictionary.of(List.of(new byte[4]), lengths));
        Arrays.fill(lengths, (byte) 12);
        assertThrows(CorruptionException.class, () -> Dictionary.of(List.of(new byte[3]), lengths));
        for (List<byte[]> phrases :
                List.of(Collections.nCopies(1001, new byte[4]), Collections.nCopies(65, new byte[255]))) {
            byte[] more = new byte[257 + phrases.size()];
            Arrays.fill(more, (byte) 12);
            assertThrows(CorruptionException.class, () -> Dictionary.of(phrases, more));
        }
    }

    @Test
    void trainingShrinksValuesThatItHasNotSeen() throws CorruptionException {
        DictionaryEncoder encoder = new DictionaryEncoder(ofEvents());
        for (long number = 1000; number < 1100; number++) {
            assertTrue(encode(encoder, Events.value(number)).length < Events.value(number).length / 3);
        }
    }

    @Test
    @Tag("gate")
    void anyValueSurvivesAnyDictionary() throws CorruptionException {
        for (int round = 0; round < ROUNDS / 500; round++) {
            List<byte[]> pieces = new ArrayList<>();
            for (int i = 1 + random.nextInt(round % 2 == 0 ? 10 : 400); i > 0; i--) {
                byte[] piece = new byte[1 + random.nextInt(random.nextBoolean() ? 6 : 300)];
                random.nextBytes(piece);
                pieces.add(
                        random.nextInt(4) == 0
                                ? Integer.toString(random.nextInt()).getBytes(UTF_8)
                                : piece);
            }
            List<byte[]> samples = new ArrayList<>();
            for (int i = random.nextInt(200); i > 0; i--) {
                samples.add(concatenation(pieces));
            }
            Dictionary dictionary = DictionaryTrainer.train(samples);
            DictionaryEncoder encoder = new DictionaryEncoder(dictionary);
            for (int i = 0; i < 200; i++) {
                byte[] value = concatenation(pieces);
                if (i % 10 == 0) {
                    value = new byte[VALUE_LENGTH_MAX];
                    random.nextBytes(value);
                }
                assertArrayEquals(value, decode(dictionary, encode(encoder, value)));
            }
        }
    }

    private byte[] concatenation(List<byte[]> pieces) {
        byte[] value = new byte[random.nextInt(VALUE_LENGTH_MAX + 1)];
        for (int at = 0; at < value.length; ) {
            byte[] piece = pieces.get(random.nextInt(pieces.size()));
            System.arraycopy(piece, 0, value, at, Math.min(piece.length, value.length - at));
            at += piece.length;
        }
        return value;
    }

    @Test
    @Tag("gate")
    void changedValuesAndDictionariesCauseNothingButCorruptionExceptions() throws CorruptionException {
        Dictionary good = ofEvents();
        DictionaryEncoder encoder = new DictionaryEncoder(good);
        int rejected = 0;
        for (int round = 0; round < ROUNDS; round++) {
            try {
                Dictionary dictionary = round % 8 == 0 ? Dictionary.parse(changed(good.toBytes())) : good;
                byte[] coded = encode(encoder, Events.value(round));
                if (round % 5 == 0) {
                    coded = new byte[random.nextInt(400)];
                    random.nextBytes(coded);
                } else if (round % 8 != 0) {
                    coded = changed(coded);
                }
                assertTrue(decode(dictionary, coded).length <= VALUE_LENGTH_MAX);
            } catch (CorruptionException expected) {
                rejected++;
            }
        }
        assertTrue(rejected > ROUNDS / 10 && rejected < ROUNDS, rejected + " were rejected");
    }

    private byte[] changed(byte[] bytes) {
        if (random.nextInt(4) == 0) {
            return Arrays.copyOf(bytes, random.nextInt(bytes.length + 4));
        }
        ByteChanges.change(bytes, 0, bytes.length, random);
        return bytes;
    }
}
