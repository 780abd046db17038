package io.blockdb.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.db.FieldChange;
import io.blockdb.db.Options;
import io.blockdb.records.LedgerException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract in each kind of database, and what needs only one kind. */
class RecordsTest {
    @Nested
    class Embedded extends RecordsContract {
        @Override
        TestDatabase open(Path directory) throws IOException {
            return TestDatabase.embedded(directory, Options.defaults());
        }
    }

    @Nested
    @Tag("gate")
    class Served extends RecordsContract {
        @Override
        TestDatabase open(Path directory) throws IOException {
            return TestDatabase.served(directory, false, Map.of());
        }
    }

    @Nested
    @Tag("gate")
    class Sharded extends RecordsContract {
        @Override
        TestDatabase open(Path directory) throws IOException {
            return TestDatabase.sharded(directory, false);
        }
    }

    @Nested
    @Tag("gate")
    class ShardedAndVerified extends RecordsContract {
        @Override
        TestDatabase open(Path directory) throws IOException {
            return TestDatabase.sharded(directory, true);
        }
    }

    @Test
    void twoDatabasesShareNeitherADirectoryNorWrites(@TempDir Path temp) {
        try (Ledger one = Ledger.open(temp.resolve("one"));
                Ledger other = Ledger.open(temp.resolve("other"))) {
            RecordsContract.fails(Reason.UNAVAILABLE, () -> Ledger.open(temp.resolve("one")));
            Writes writes = new Writes().put(TestDatabase.texts(one, "notes"), "1", "text");
            assertThrows(IllegalArgumentException.class, () -> other.write(writes));
        }
    }

    @Test
    void aWriteAfterAnExpiryIsAnAdd() {
        byte[] value = "{\"n\":1}".getBytes(UTF_8);
        StoredVersion expired = new StoredVersion(5, false, value, -1, 1, "", Instant.EPOCH);
        StoredVersion again = new StoredVersion(6, false, value, -1, 0, "", Instant.ofEpochSecond(1));
        assertEquals(Version.State.EXPIRED, expired.after(null, bytes -> bytes).state());
        assertEquals(Version.ABSENT, expired.after(null, bytes -> bytes).version());
        assertEquals(
                List.of(new FieldChange("n", null, "1")),
                again.after(expired, bytes -> bytes).changes());
    }
}
