package io.blockdb.proof;

import static io.blockdb.proof.SmallLedger.bytes;
import static io.blockdb.proof.SmallLedger.entry;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.blockdb.proof.evidence.TailedProof;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the parser of proofs with Jackson, on proofs with random mutations. */
class JsonReaderTest {
    private static final JsonFactory JACKSON = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    /** What a mutation inserts. Each character stands for one byte. */
    private static final List<String> FRAGMENTS = List.of(
            "\"",
            "\\",
            "\\\"",
            "\\/",
            "\\n",
            "\\x",
            "\\u0041",
            "\\u00e9",
            "\\ud83d",
            "\\ude00",
            "\\ud83d\\ude00",
            "\\u12",
            " ",
            "\n",
            "\0",
            "\177",
            ",",
            ":",
            "{",
            "}",
            "[",
            "]",
            "null",
            "0",
            "7",
            "-",
            ".5",
            "e1",
            "=",
            "A",
            "B",
            "AAAA",
            "/",
            "_",
            hex("c3a9"),
            hex("e28094"),
            hex("efbfbd"),
            hex("f09f9880"),
            hex("efbbbf"),
            hex("c2a0"),
            // Invalid UTF-8: truncated, a lone continuation byte, overlong, a surrogate, above U+10FFFF, never used.
            hex("e280"),
            hex("80"),
            hex("c0a2"),
            hex("eda0bd"),
            hex("f4908080"),
            hex("ff"));

    /** Parses a proof, and writes it again. */
    private interface RoundTrip {
        String of(byte[] json) throws MalformedException;
    }

    /** A JSON number or literal, as it is written. */
    private record Literal(String text) {}

    private static String hex(String digits) {
        return new String(HexFormat.of().parseHex(digits), ISO_8859_1);
    }

    @Test
    @Tag("gate")
    void agreesWithJacksonOnMutatedProofs() throws Exception {
        SmallLedger ledger = new SmallLedger(1);
        Bundle bundle = ledger.commitWith(new SmallLedger(2), 1);
        ledger.add(entry("t", "clé", "??>>??"), entry("t", "gone", null));
        Receipt receipt = ledger.receipt(2, 0);
        StateProof page = StateProof.parse(bytes(
                Vectors.ofState().objects("answers").get(0).strings("pages").get(0)));
        TailedProof tailed = new TailedProof(
                page,
                new TailedProof.Tail(receipt.checkpoint(), receipt.blockPath(), null, List.of(ledger.receipt(2, 1))));
        Random random = Seed.random();

        compare(random, receipt.toJson(), json -> Receipt.parse(json).toJson());
        compare(random, bundle.toJson(), json -> Bundle.parse(json).toJson());
        compare(random, page.toJson(), json -> StateProof.parse(json).toJson());
        compare(random, tailed.toJson(), json -> TailedProof.parse(json).toJson());
    }

    private static void compare(Random random, String proof, RoundTrip roundTrip) {
        int cases = Sample.size(2_000, 50_000);
        int accepted = 0;
        for (int i = 0; i < cases; i++) {
            byte[] json = mutate(random, bytes(proof));
            String shown = new String(json, ISO_8859_1);
            Object expected = readWithJackson(json);
            String written = outcome(roundTrip, json);
            if (expected == null) {
                assertNull(written, shown);
                continue;
            }
            // A string that consists of escapes takes none of the parser's shortcuts.
            assertEquals(outcome(roundTrip, bytes(withEscapesOnly(expected))), written, shown);
            if (written != null) {
                assertEquals(expected, readWithJackson(bytes(written)), shown);
                accepted++;
            }
        }
        assertTrue(accepted > cases / 20 && accepted < cases / 2, accepted + " of " + cases + " were accepted");
    }

    /** Returns null if the proof is rejected. */
    private static @Nullable String outcome(RoundTrip roundTrip, byte[] json) {
        try {
            return roundTrip.of(json);
        } catch (MalformedException e) {
            return null;
        }
    }

    private static byte[] mutate(Random random, byte[] json) {
        StringBuilder text = new StringBuilder(new String(json, ISO_8859_1));
        for (int left = 1 + random.nextInt(2); left > 0; left--) {
            int at = random.nextInt(text.length());
            if (random.nextBoolean()) {
                // Most bytes are in the middle of base64. Move next to a quote, where the padding and the syntax are.
                at = Math.max(0, Math.min(text.length() - 1, text.indexOf("\"", at) + random.nextInt(-3, 3)));
            }
            String fragment = FRAGMENTS.get(random.nextInt(FRAGMENTS.size()));
            switch (random.nextInt(5)) {
                case 0 -> text.insert(at, fragment);
                case 1 -> text.replace(at, at + 1, fragment);
                case 2 -> text.delete(at, at + 1 + random.nextInt(4));
                case 3 -> text.setCharAt(at, (char) (text.charAt(at) ^ 1 << random.nextInt(Byte.SIZE)));
                default -> text.replace(at, at + 1, escape(text.charAt(at)));
            }
        }
        return text.toString().getBytes(ISO_8859_1);
    }

    /** Returns the document as maps, lists, strings and literals, or null if it is not JSON of valid Unicode. */
    private static @Nullable Object readWithJackson(byte[] json) {
        try (JsonParser parser = JACKSON.createParser(
                UTF_8.newDecoder().decode(ByteBuffer.wrap(json)).toString())) {
            parser.nextToken();
            Object value = value(parser);
            return parser.nextToken() == null ? value : null;
        } catch (IOException e) {
            return null;
        }
    }

    private static Object value(JsonParser parser) throws IOException {
        if (parser.hasToken(JsonToken.START_OBJECT)) {
            Map<String, Object> fields = new LinkedHashMap<>();
            while (parser.nextToken() != JsonToken.END_OBJECT) {
                String name = parser.currentName();
                parser.nextToken();
                fields.put(name, value(parser));
            }
            return fields;
        }
        if (parser.hasToken(JsonToken.START_ARRAY)) {
            List<Object> items = new ArrayList<>();
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                items.add(value(parser));
            }
            return items;
        }
        String text = parser.getText();
        if (!UTF_8.newEncoder().canEncode(text)) {
            throw new IOException("a lone surrogate");
        }
        return parser.hasToken(JsonToken.VALUE_STRING) ? text : new Literal(text);
    }

    private static String withEscapesOnly(Object value) {
        if (value instanceof Map<?, ?> fields) {
            return fields.entrySet().stream()
                    .map(field -> withEscapesOnly(field.getKey()) + ":" + withEscapesOnly(field.getValue()))
                    .collect(Collectors.joining(",", "{", "}"));
        }
        if (value instanceof List<?> items) {
            return items.stream().map(JsonReaderTest::withEscapesOnly).collect(Collectors.joining(",", "[", "]"));
        }
        return value instanceof String text
                ? text.chars().mapToObj(c -> escape((char) c)).collect(Collectors.joining("", "\"", "\""))
                : ((Literal) value).text();
    }

    private static String escape(char c) {
        return "\\u" + HexFormat.of().toHexDigits(c);
    }

    @Test
    void invalidUtf8IsRejectedAtEveryOffsetBeforeAnythingIsRead() {
        for (int at = 0; at < 40; at++) {
            byte[] json = bytes(" ".repeat(40));
            json[at] = (byte) 0x80;
            assertEquals(
                    "it is not UTF-8",
                    assertThrows(MalformedException.class, () -> JsonReader.of(json))
                            .getMessage());
        }
    }

    @Test
    void aLoneSurrogateOfAJavaStringIsRejectedWhereItStands() throws Exception {
        JsonReader reader = new JsonReader("[\"é😀ÿ\",\"a\ud83d\"]");
        reader.expect('[');
        assertEquals("é😀ÿ", reader.string());
        reader.expect(',');
        assertEquals(
                "not the JSON of a proof: a lone surrogate at character 10",
                assertThrows(MalformedException.class, reader::string).getMessage());
    }

    @Test
    void base64MayContainEscapes() throws Exception {
        assertArrayEquals(new byte[] {-1, -1}, new JsonReader(" \"\\//8\\u003d\"").bytes());
        assertThrows(MalformedException.class, () -> new JsonReader("\"AAAA\\\"\"").bytes());
    }

    @Test
    void theKindOfAProofDependsOnlyOnItsFirstField() {
        assertTrue(StateProof.isStateProof((" {\"state\":" + hex("ff")).getBytes(ISO_8859_1)));
        assertFalse(StateProof.isStateProof(("{\"state" + hex("ff") + "\":").getBytes(ISO_8859_1)));
        assertFalse(Bundle.isBundle(bytes("{\"state\":1,\"bundle\":1}")));
    }
}
