package io.blockdb.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.blockdb.records.History;
import io.blockdb.records.Ledger;
import io.blockdb.records.LedgerException;
import io.blockdb.records.LedgerException.Reason;
import io.blockdb.records.Records;
import io.blockdb.server.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** A {@link Ledger} over a client with verifier keys, behind a proxy that changes answers. */
@Tag("gate")
class VerifiedRecordsTest {
    private Server server;
    private Front front;
    private Ledger ledger;
    private Records<String> notes;

    @BeforeEach
    void start(@TempDir Path temp) throws IOException {
        server = Servers.start(temp);
        front = Front.of(server.port());
        try (BlockDbClient plain = BlockDbClient.builder(front.url()).build()) {
            ledger = Ledger.of(BlockDbClient.builder(front.url())
                    .verifierKeys(plain.verifierKeys().get(0))
                    .build());
        }
        ledger.createTable("notes");
        notes = ledger.withUser(() -> "ann")
                .records("notes", text -> text.getBytes(UTF_8), bytes -> new String(bytes, UTF_8));
        notes.put("1", "first");
        notes.put("1", "second");
    }

    @AfterEach
    void stop() throws IOException {
        ledger.close();
        front.close();
        server.close();
    }

    private void change(String route, Consumer<ObjectNode> lie) {
        front.doing((request, proxy) -> {
            Front.Reply reply = proxy.passOn(request);
            if (!request.path().startsWith("/api/v1/" + route) || reply.status() != 200) {
                return reply;
            }
            ObjectNode answer = (ObjectNode) new ObjectMapper().readTree(reply.body());
            lie.accept(answer);
            return reply.withText(answer.toString());
        });
    }

    private static void unproved(Executable call) {
        assertEquals(Reason.UNPROVED, assertThrows(LedgerException.class, call).reason());
    }

    @Test
    void aListingOnlySaysWhichReceiptsToFetch() {
        History<String> honest = notes.history("1");
        change(
                "history",
                page -> page.withObject("/revisions/0")
                        .put("author", "/bob")
                        .put("value", "AAAA")
                        .put("timestamp", 1));
        assertEquals(honest, notes.history("1"));
        change("history", page -> page.withArray("revisions").remove(0));
        unproved(() -> notes.history("1"));
        change("history", page -> page.withArray("revisions").add(page.at("/revisions/0")));
        unproved(() -> notes.history("1"));
        change("history", page -> page.withObject("/revisions/0").put("sequence_number", 999));
        unproved(() -> notes.history("1"));
    }

    @Test
    void aValueCanNeitherBeChangedNorPassForErased() {
        change("receipt", receipt -> receipt.put("value", "AAAA"));
        unproved(() -> notes.get("1"));
        unproved(() -> notes.history("1"));
        unproved(() -> notes.receipt("1"));
        change("receipt", receipt -> receipt.putNull("value").putNull("salt"));
        unproved(() -> notes.get("1"));
        unproved(() -> notes.history("1"));
    }

    @Test
    void aWriteUnderAnotherUserIsNotConfirmed() {
        front.doing((request, proxy) -> proxy.passOn(new Front.Request(
                request.method(),
                request.path(),
                request.headers(),
                request.text().replace("\"ann\"", "\"bob\"").getBytes(UTF_8))));
        assertEquals(
                Reason.OUTCOME_UNKNOWN,
                assertThrows(LedgerException.class, () -> notes.put("1", "third"))
                        .reason());
    }
}
