package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.JsonWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonWriterTest {
    /** Refuses a write for which the writer must have held much of a proof. */
    private static final class ShortWrites extends ByteArrayOutputStream {
        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
            assertTrue(length <= 64 << 10, "a write has " + length + " bytes");
            super.write(bytes, offset, length);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3071, 3072, 3073, 6145, 100_000})
    void slicesMakeOneBase64String(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        assertEquals(
                '"' + Base64.getEncoder().encodeToString(bytes) + '"', JsonWriter.toText(json -> json.base64(bytes)));
    }

    @Test
    void onlyWhatJsonForbidsIsEscaped() {
        assertEquals(
                ",\"text\":\"\\\"\\\\\\n\\u0000\\u001f — é😀\"",
                JsonWriter.toText(json -> json.string("text", "\"\\\n\0\37 — é😀")));
    }

    @Test
    void rawTextIsUtf8() {
        assertEquals(
                "[\"é\",\"Ā😀\"]",
                JsonWriter.toText(json -> json.raw("[").raw("\"é\",").raw("\"Ā😀\"]")));
    }

    @Test
    @Tag("gate")
    void largeProofsAreWrittenInPieces() throws IOException {
        byte[] small = {1};
        byte[] large = new byte[1 << 20];
        Receipt receipt = new Receipt("t", small, large, small, 1, 1, small, 0, List.of(), small, List.of(), "— a");
        StateProof state =
                new StateProof(receipt, null, List.of(large), List.of(new StateProof.Entry(small, large, small)));
        Bundle.Part part = new Bundle.Part(receipt, null, Collections.nCopies(10_000, new byte[100]), List.of());
        Bundle bundle = new Bundle(List.of(part, part));

        ShortWrites out = new ShortWrites();
        receipt.writeJson(out);
        state.writeJson(out);
        part.writeJson(out);
        bundle.writeJson(out);
        assertEquals(receipt.toJson() + state.toJson() + part.toJson() + bundle.toJson(), out.toString(UTF_8));
    }
}
