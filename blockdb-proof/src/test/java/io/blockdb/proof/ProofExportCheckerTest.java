package io.blockdb.proof;

import static io.blockdb.proof.Refusals.assertRefused;
import static io.blockdb.proof.SmallLedger.bytes;
import static io.blockdb.proof.SmallLedger.entry;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.Hash;
import io.blockdb.base.JsonWriter;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A signed export is refused if it breaks any one rule. */
class ProofExportCheckerTest {
    private static final SmallLedger.Entry SALTED = new SmallLedger.Entry("t", "s", "hidden", 16, "", 0, false);

    private final SmallLedger ledger = new SmallLedger(1);
    private final CheckpointVerifier trusted = new CheckpointVerifier(List.of(Signer.of(ledger.key)), 1);

    /** Leaves out every value "hidden". */
    private String export() {
        StringBuilder text = new StringBuilder(
                "{\"format\":\"blockdb-proof-export\",\"version\":1,\"origin\":\"%s\",\"blocks\":%s,\"entries\":%s}\n"
                        .formatted(ledger.key.origin(), ledger.blocks.size(), ledger.entries()));
        for (int height = 0; height < ledger.blocks.size(); height++) {
            text.append("{\"header\":\""
                    + CanonicalBase64.encode(ledger.headers.get(height).encode()) + "\"}\n");
            for (SmallLedger.Entry each : ledger.blocks.get(height)) {
                boolean hidden = "hidden".equals(each.value());
                text.append("{\"entry\":\"" + CanonicalBase64.encode(each.leaf()) + "\"");
                text.append(JsonWriter.toText(field -> field.bytes("value", hidden ? null : each.content())));
                text.append(JsonWriter.toText(field -> field.bytes("salt", hidden ? null : each.salt())));
                text.append("}\n");
            }
        }
        return text + "{\"keys\":[\"" + ledger.key + "\"]}\n{\"checkpoint\":\""
                + ledger.checkpoint().note().replace("\n", "\\n") + "\"}\n";
    }

    private ProofExportChecker.Result check(String export) throws ProofException {
        ProofExportChecker checker = new ProofExportChecker(trusted);
        for (String line : export.lines().toList()) {
            checker.line(bytes(line));
        }
        assertEquals(checker.blocksStated(), checker.blocks());
        return checker.finish();
    }

    @Test
    void everyKindOfEntryIsCounted() throws Exception {
        ledger.add(SALTED, entry("t", "a", null).joined(), entry("_credentials", "c", "hidden"));
        assertRefused("no entry erases them: sequences [1]", () -> check(export()));
        ledger.add(entry("_erasures", "\0\0\0\0\0\0\0\1", "{}"));
        ledger.add(Collections.nCopies(70, entry("t", "a", "1")).toArray(SmallLedger.Entry[]::new));
        ProofExportChecker.Result result = check(export());
        assertEquals(new ProofExportChecker.Result(ledger.checkpoint(), 4, 75, 72, 1, 1), result);
        assertEquals(1, result.withheld());
    }

    @Test
    void eachChangeIsRefusedForItsOwnReason() {
        ledger.add(entry("t", "a", "1"), entry("t", "b", null));
        String export = export();
        String shown = "\"MQ==\",\"salt\":\"\"";
        String absent = "null,\"salt\":null";
        String[][] changes = {
            {"proof-export", "other", "line 1: the format is"},
            {"\"version\":1", "\"version\":2", "version 2"},
            {"\"origin\":\"test", "\"origin\":\"other", "belongs to ledger"},
            {"\"entries\":3", "\"entries\":4", "its first line says 4"},
            {"MQ==", "Mg==", "does not match the digest"},
            {"MQ==", "", "the entry says 1 and 0"},
            {shown, absent, "cannot have been erased"},
            {shown, "null,\"salt\":\"\"", "both be present"},
            {absent, shown, "a delete has no value"},
            {"[\"" + ledger.key + "\"]", "[]", "the listed keys"},
            {"[", "[\"" + ledger.key + "\",", "listed twice"},
            {"\\n2\\n", "\\n3\\n", "is invalid"},
            {export, export + "{}", "after the checkpoint"},
            {export.substring(export.indexOf("{\"checkpoint")), "", "incomplete"}
        };
        for (String[] change : changes) {
            assertRefused(change[2], () -> check(export.replace(change[0], change[1])));
        }
        for (String line : export.lines().toList()) {
            assertRefused("unexpected data", () -> check(export.replace(line, line + "{}")));
        }
    }

    @Test
    void aMissingLineIsNotTakenForAnUnreadableFile() {
        String withoutHeader = export().replaceFirst("\\{\"header.*\n", "");
        assertNull(
                assertThrows(ProofException.class, () -> check(withoutHeader)).getCause());
        assertInstanceOf(
                MalformedException.class,
                assertThrows(ProofException.class, () -> check("{\"a\":1}")).getCause());
    }

    @Test
    void eachBlockFollowsThePreviousOne() {
        ledger.add(entry("t", "a", "1"));
        ledger.add(entry("t", "b", "2"));
        Hash previous = ledger.headers.get(1).hash();
        Hash root = ledger.headers.get(2).entriesRoot();
        long time = SmallLedger.BLOCK_MICROS;
        assertDoesNotThrow(() -> check(export()));
        Map.of(
                        "belongs to ledger", new BlockHeader(1, 2, 2, time, new SmallLedger(2).id, previous, root),
                        "block of height 2", new BlockHeader(1, 1, 2, time, ledger.id, previous, root),
                        "first sequence 2", new BlockHeader(1, 2, 3, time, ledger.id, previous, root),
                        "does not follow", new BlockHeader(1, 2, 2, time, ledger.id, root, root),
                        "before the previous", new BlockHeader(1, 2, 2, time - 1, ledger.id, previous, root),
                        "more than a block can have", new BlockHeader(1 << 26, 2, 2, time, ledger.id, previous, root),
                        "expected field 'entry'", new BlockHeader((1 << 26) - 1, 2, 2, time, ledger.id, previous, root),
                        "its header says", new BlockHeader(1, 2, 2, time, ledger.id, previous, previous),
                        "according to the checkpoint", new BlockHeader(1, 2, 2, time, ledger.id, previous, root))
                .forEach((reason, header) -> {
                    ledger.headers.set(2, header);
                    assertRefused(reason, () -> check(export()));
                });
    }

    @Test
    void aBatchEndsInItsBlockAndBlockZeroHasNoData() {
        ledger.add(SALTED.joined());
        assertRefused("is joined", () -> check(export()));
        ledger.blocks.set(0, List.of(SALTED));
        assertRefused("block 0 holds", () -> check(export()));
    }
}
