package io.blockdb.db.backup;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupEncryption;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each segment of an encrypted object has a tag of its own. Still none can be left out, moved or borrowed. */
class BucketCipherTest {
    private static final int HEAD = 42;
    private static final int SEGMENT = 4096 + 16;

    private BucketCipher cipher;

    @BeforeEach
    void makeKey(@TempDir Path directory) throws IOException {
        cipher = new BucketCipher(BackupEncryption.generate(directory.resolve("backup.key"), false), "bucket");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 4095, 4096, 4097, 8192, 10_000})
    void anObjectHasATagAfterEachFullSegmentAndAtItsEnd(int length) throws IOException {
        byte[] plain = new byte[length];
        Seed.random().nextBytes(plain);
        byte[] object = cipher.encrypt("name", 1, plain);
        assertEquals(HEAD + length + 16 * (length / 4096 + 1) + 4, object.length);
        assertArrayEquals(plain, cipher.decrypt("name", 1, object));
    }

    @ParameterizedTest
    @ValueSource(ints = {8192, 8200})
    @Tag("gate")
    void anObjectThatIsCutAnywhereIsRefused(int length) {
        byte[] object = cipher.encrypt("name", 1, new byte[length]);
        for (int cut = HEAD + 16 + 4; cut < object.length; cut++) {
            assertRefused(Arrays.copyOf(object, cut));
        }
    }

    @Test
    void aSegmentFitsNoOtherPlaceAndNoOtherObject() {
        byte[] object = cipher.encrypt("name", 1, new byte[10_000]);
        byte[] moved = object.clone();
        System.arraycopy(object, HEAD, moved, HEAD + SEGMENT, SEGMENT);
        assertRefused(moved);

        byte[] borrowed = object.clone();
        System.arraycopy(cipher.encrypt("name", 1, new byte[10_000]), HEAD, borrowed, HEAD, SEGMENT);
        assertRefused(borrowed);

        assertRefused(ByteBuffer.allocate(object.length - SEGMENT)
                .put(object, 0, HEAD + SEGMENT)
                .put(object, HEAD + 2 * SEGMENT, object.length - HEAD - 2 * SEGMENT)
                .array());
    }

    /** Corrects the checksum first, as a forger would. */
    private void assertRefused(byte[] object) {
        int end = object.length - Integer.BYTES;
        ByteBuffer.wrap(object).putInt(end, BucketFormat.crc(object, end));
        assertThrows(CorruptionException.class, () -> cipher.decrypt("name", 1, object));
    }
}
