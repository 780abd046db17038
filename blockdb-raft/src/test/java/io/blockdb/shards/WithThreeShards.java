package io.blockdb.shards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.TableName;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test new shards. Afterwards every part must end, and every ledger must verify. */
@Timeout(300)
abstract class WithThreeShards {
    static final TableName TABLE = ThreeShards.TABLE;

    @TempDir
    Path temp;

    ThreeShards shards;

    @BeforeEach
    void open() throws IOException {
        shards = new ThreeShards(temp);
    }

    @AfterEach
    void checkAndClose() throws IOException {
        try (ThreeShards used = shards) {
            used.recover();
            used.verify();
        }
    }

    static RefusedException refused(Reason reason, Executable write) {
        RefusedException refusal = assertThrows(RefusedException.class, write);
        assertEquals(reason, refusal.reason(), refusal::getMessage);
        return refusal;
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
