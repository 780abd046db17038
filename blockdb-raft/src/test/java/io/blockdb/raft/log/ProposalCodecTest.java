package io.blockdb.raft.log;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.PasswordHash;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.evidence.Totals;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The bytes of a proposal must not change: members of different releases read each other's entries. */
class ProposalCodecTest {
    private static final TableName NOTES = TableName.of("notes");
    private static final String ID = "0123456789abcdef";

    private static List<Batch> everyOperation() {
        VerifierKey key =
                SigningKey.of(new byte[32]).verifierKey(new Origin("golden", LedgerId.of(new byte[LedgerId.LENGTH])));
        Grant writer = Grant.of(Role.WRITER, NOTES);
        Grant auditor = Grant.of(Role.AUDITOR);
        List<Operation> operations = List.of(
                new Operation.Delete(NOTES, new byte[] {1}),
                new Operation.CreateTable(NOTES, TablePolicy.VERSIONED, true),
                new Operation.AlterTable(NOTES, false),
                new Operation.AddKey(key, "a"),
                new Operation.RetireKey(key, "a"),
                new Operation.Erase(300, "asked for"),
                new Operation.RaiseLevel(1, "writer"),
                new Operation.AddPrincipal(Principal.of(ID, "ada", List.of(writer, auditor))),
                new Operation.ChangeGrants(ID, List.of(auditor), List.of(writer)),
                new Operation.RemovePrincipal(ID),
                new Operation.AddToken(new ApiToken(ID, ID, "job", 17, true)),
                new Operation.RevokeToken(ID, ID),
                new Operation.SetPassword(ID, PasswordHash.kept(1000, new byte[16], new byte[32])),
                new Operation.SetToken(ID, ID, new byte[32]));
        byte[] salt = new byte[16];
        salt[0] = 5;
        Operation put = new Operation.Put(NOTES, new byte[] {1, 2}, new byte[] {3}, 99);
        return List.of(
                new Batch("ada", List.of(put), List.of(salt), new byte[] {7, 8}),
                new Batch("", operations, Collections.nCopies(operations.size(), Batch.NO_SALT), null).byFormerRules());
    }

    private static List<Batch> conditions() {
        Operation put = new Operation.Put(NOTES, new byte[] {1}, new byte[] {2}, 0);
        return List.of(new Batch(
                "",
                List.of(put),
                List.of(Batch.NO_SALT),
                null,
                List.of(
                        new Condition.Unchanged(NOTES, new byte[] {1, 2}, 258),
                        new Condition.Absent(NOTES, new byte[] {3}),
                        new Condition.RangeUnchanged(NOTES, KeyRange.between(null, new byte[] {4}), 5, 6))));
    }

    private static byte[] encode(List<Batch> batches) {
        ByteWriter out = ProposalHeader.begin(3, 4, 5);
        ProposalCodec.write(out, batches);
        byte[] bytes = out.toBytes();
        ProposalHeader.complete(bytes, 6, 7, Hash.ZERO);
        return bytes;
    }

    private static ByteReader reader(byte[] bytes) {
        return new ByteReader("test", 0, bytes, 0, bytes.length);
    }

    private static byte[] golden() throws IOException {
        try (InputStream in = ProposalCodecTest.class.getResourceAsStream("/proposal-1.hex")) {
            assertNotNull(in);
            return HexFormat.of().parseHex(new String(in.readAllBytes(), US_ASCII).replaceAll("\\s", ""));
        }
    }

    @Test
    void theBytesStayTheSame() throws IOException {
        assertEquals(HexFormat.of().formatHex(golden()), HexFormat.of().formatHex(encode(everyOperation())));
    }

    @Test
    void whatIsReadIsWhatWasWritten() throws IOException {
        byte[] bytes = golden();
        ByteReader in = reader(bytes);
        assertEquals(new ProposalHeader(3, 4, 5, 6, 7, Hash.ZERO), ProposalHeader.read(in));
        List<Batch> batches = ProposalCodec.read(in);
        assertEquals(HexFormat.of().formatHex(bytes), HexFormat.of().formatHex(encode(batches)));
    }

    @Test
    void provedTablesHaveFixedBytes() throws IOException {
        StateRoot root = new StateRoot(1, 2, 0, 1, Hash.ZERO);
        List<Operation> operations = List.of(new Operation.SetProved(NOTES, true), new Operation.AddRoot(NOTES, root));
        byte[] bytes = encode(List.of(new Batch("", operations, Collections.nCopies(2, Batch.NO_SALT), null)));
        assertEquals(
                "01000002" + "20056e6f7465730100" + "21056e6f7465738301"
                        + HexFormat.of().formatHex(root.encode()) + "00",
                HexFormat.of().formatHex(bytes, ProposalHeader.LENGTH, bytes.length));
        ByteReader in = reader(bytes);
        ProposalHeader.read(in);
        assertEquals(operations, ProposalCodec.read(in).get(0).operations());
    }

    @Test
    void rulesAndTheirCheckHaveFixedBytes() throws IOException {
        List<Operation> operations =
                List.of(new Operation.SetRule(NOTES, "n>0"), new Operation.SetImplicitTables(true));
        Batch.RuleCheck check = new Batch.RuleCheck(300, List.of(0, 1));
        byte[] bytes =
                encode(List.of(new Batch("", operations, Collections.nCopies(2, Batch.NO_SALT), null).checked(check)));
        assertEquals(
                "01000003" + "23ac02020001" + "24056e6f746573036e3e3000" + "250100",
                HexFormat.of().formatHex(bytes, ProposalHeader.LENGTH, bytes.length));
        ByteReader in = reader(bytes);
        ProposalHeader.read(in);
        Batch read = ProposalCodec.read(in).get(0);
        assertEquals(operations, read.operations());
        assertEquals(check, read.ruleCheck());
    }

    @Test
    void aGroupAndAFirstLoginHaveFixedBytes() throws IOException {
        List<Operation> operations = List.of(
                new Operation.SetGroup("p", new Group("i", "c", "v")),
                new Operation.AddIfUnchanged(
                        new Operation.AddPrincipal(Principal.of("0".repeat(16), "n", List.of())), 7));
        byte[] bytes = encode(List.of(new Batch("", operations, List.of(Batch.NO_SALT, Batch.NO_SALT), null)));
        assertEquals(
                "01000002" + "27017001690163017600" + "2610" + "30".repeat(16) + "016e00000000000000000700",
                HexFormat.of().formatHex(bytes, ProposalHeader.LENGTH, bytes.length));
        ByteReader in = reader(bytes);
        ProposalHeader.read(in);
        assertEquals(operations, ProposalCodec.read(in).get(0).operations());
    }

    @Test
    void anIdentityHasFixedBytes() throws IOException {
        List<Operation> operations = List.of(new Operation.SetIdentity("p", new Identity("i", "s", "n")));
        byte[] bytes = encode(List.of(new Batch("", operations, List.of(Batch.NO_SALT), null)));
        assertEquals(
                "01000001" + "22017001690173016e00",
                HexFormat.of().formatHex(bytes, ProposalHeader.LENGTH, bytes.length));
        ByteReader in = reader(bytes);
        ProposalHeader.read(in);
        assertEquals(operations, ProposalCodec.read(in).get(0).operations());
    }

    @Test
    void retentionHasFixedBytes() throws IOException {
        List<Operation> operations = List.of(
                new Operation.SetRetention(NOTES, 1, -1),
                new Operation.PlaceHold("h", NOTES, new byte[] {9}, "r"),
                new Operation.ReleaseHold("h", ""),
                new Operation.Sweep(NOTES, 1, 2, -1, 3));
        byte[] bytes = encode(List.of(new Batch("", operations, Collections.nCopies(4, Batch.NO_SALT), null)));
        assertEquals(
                "01000004"
                        + "1c056e6f7465730000000000000001ffffffffffffffff00"
                        + "1d0168056e6f7465730109017200"
                        + "1e01680000"
                        + "1f056e6f74657300000000000000010000000000000002ffffffffffffffff000000000000000300",
                HexFormat.of().formatHex(bytes, ProposalHeader.LENGTH, bytes.length));
        ByteReader in = reader(bytes);
        ProposalHeader.read(in);
        assertEquals(HexFormat.of().formatHex(bytes), HexFormat.of().formatHex(encode(ProposalCodec.read(in))));
    }

    @Test
    void totalsHaveFixedBytes() throws IOException {
        Totals totals = new Totals(9, 3, 2, 0, 1);
        List<Operation> operations = List.of(new Operation.AddTotals(NOTES, totals));
        byte[] bytes = encode(List.of(new Batch("", operations, List.of(Batch.NO_SALT), null)));
        assertEquals(
                "01000001" + "2a056e6f746573" + "42" + HexFormat.of().formatHex(totals.encode()) + "00",
                HexFormat.of().formatHex(bytes, ProposalHeader.LENGTH, bytes.length));
        ByteReader in = reader(bytes);
        ProposalHeader.read(in);
        assertEquals(operations, ProposalCodec.read(in).get(0).operations());
    }

    @Test
    void aBreakHasFixedBytes() {
        Operation recorded = new Operation.RecordBreak(new byte[] {7}, new byte[] {8});
        byte[] bytes = encode(List.of(new Batch("", List.of(recorded), List.of(Batch.NO_SALT), null)));
        assertEquals("01000001" + "290107010800", HexFormat.of().formatHex(bytes, ProposalHeader.LENGTH, bytes.length));
    }

    @Test
    void conditionsComeBeforeTheOperations() throws IOException {
        byte[] bytes = encode(List.of(conditions().get(0).byFormerRules()));
        assertEquals(
                // a batch, no author, no request id, four parts
                "01000004"
                        + "10056e6f746573020102" + "0000000000000102"
                        + "11056e6f7465730103"
                        + "12056e6f746573" + "00" + "010104" + "0000000000000005" + "0000000000000006"
                        + "01056e6f74657301010102" + "0000000000000000" + "00",
                HexFormat.of().formatHex(bytes, ProposalHeader.LENGTH, bytes.length));
        ByteReader in = reader(bytes);
        ProposalHeader.read(in);
        List<Batch> batches = ProposalCodec.read(in);
        assertEquals(3, batches.get(0).conditions().size());
        assertTrue(batches.get(0).hasFormerRules());
        assertEquals(HexFormat.of().formatHex(bytes), HexFormat.of().formatHex(encode(batches)));
    }

    @Test
    void conditionsAndErasuresNameTheCurrentRulesWithATypeThatOlderReleasesLack() throws IOException {
        Batch erasure = new Batch("", List.of(new Operation.Erase(1, "")), List.of(Batch.NO_SALT), null);
        for (Batch batch : List.of(conditions().get(0), erasure)) {
            byte[] bytes = encode(List.of(batch));
            assertEquals(27, bytes[ProposalHeader.LENGTH + 4]);

            ByteReader in = reader(bytes);
            ProposalHeader.read(in);
            Batch read = ProposalCodec.read(in).get(0);
            assertFalse(read.hasFormerRules());
            assertEquals(batch.conditions().size(), read.conditions().size());
        }
    }

    @Test
    void aRangeCountsItsDeletedKeysUnlessItHasATypeThatOlderReleasesLack() throws IOException {
        byte[] skipping = encode(conditions());
        byte[] counting = encode(List.of(conditions().get(0).countingDeletedKeys()));
        // a batch, no author, no request id, the number of parts, the marks, the first condition
        assertEquals(
                "01000006" + "1b28" + "10",
                HexFormat.of().formatHex(skipping, ProposalHeader.LENGTH, ProposalHeader.LENGTH + 7));
        assertEquals(
                "01000005" + "1b" + "10",
                HexFormat.of().formatHex(counting, ProposalHeader.LENGTH, ProposalHeader.LENGTH + 6));
        for (byte[] bytes : List.of(skipping, counting)) {
            ByteReader in = reader(bytes);
            ProposalHeader.read(in);
            assertEquals(
                    bytes.length == counting.length,
                    ProposalCodec.read(in).get(0).countsDeletedKeys());
        }
    }

    @Test
    void endsOfTransactionsAreOperations() throws IOException {
        Operation end = new Operation.EndTransaction("t1", false, "late");
        byte[] bytes = encode(List.of(new Batch("", List.of(end), List.of(Batch.NO_SALT), null)));
        assertEquals(
                "01000001" + "13" + "027431" + "00" + "046c617465" + "00",
                HexFormat.of().formatHex(bytes, ProposalHeader.LENGTH, bytes.length));
        ByteReader in = reader(bytes);
        ProposalHeader.read(in);
        assertEquals(List.of(end), ProposalCodec.read(in).get(0).operations());
    }

    @Test
    void indexesAreDeclaredByOperations() throws IOException {
        List<Operation> operations = List.of(
                new Operation.CreateIndex(NOTES, "i", "a,b:desc", false),
                new Operation.CreateIndex(NOTES, "u", "a", true),
                new Operation.DeleteIndex(NOTES, "i"));
        byte[] bytes =
                encode(List.of(new Batch("", operations, Collections.nCopies(operations.size(), Batch.NO_SALT), null)));
        assertEquals(
                "01000003" + "14" + "056e6f746573" + "0169" + "09612c20623a64657363" + "00" + "16" + "056e6f746573"
                        + "0175" + "0161" + "00" + "15" + "056e6f746573"
                        + "0169" + "00",
                HexFormat.of().formatHex(bytes, ProposalHeader.LENGTH, bytes.length));
        ByteReader in = reader(bytes);
        ProposalHeader.read(in);
        assertEquals(operations, ProposalCodec.read(in).get(0).operations());
    }

    @Test
    @Tag("gate")
    void bytesThatEndEarlyAreRefused() throws IOException {
        refusesEveryBeginning(golden());
        refusesEveryBeginning(encode(conditions()));
    }

    private static void refusesEveryBeginning(byte[] whole) {
        for (int length = 0; length < whole.length; length++) {
            ByteReader in = new ByteReader("test", 0, whole, 0, length);
            assertThrows(
                    CorruptionException.class,
                    () -> {
                        ProposalHeader.read(in);
                        ProposalCodec.read(in);
                    },
                    "a proposal of " + length + " bytes");
        }
    }
}
