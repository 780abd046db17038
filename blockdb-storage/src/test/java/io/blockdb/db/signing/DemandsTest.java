package io.blockdb.db.signing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Demands;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.SignedNote;
import io.blockdb.proof.Signer;
import io.blockdb.proof.TimeStamp;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.WitnessPolicy;
import io.blockdb.testing.Program;
import io.blockdb.testing.StampAuthority;
import io.blockdb.tls.PemFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The verifiers in Java, Python and JavaScript judge the same receipts under the same demands. */
@Tag("gate")
class DemandsTest {
    private static final String PYTHON = """
            import contextlib, io, sys, verify_receipt
            key, *cases = sys.argv[1:]
            for case in cases:
                sys.argv = ["", "receipt", case + ".json", "--key", key, "--witnesses", case + ".policy"]
                if case.endswith("stamp"):
                    sys.argv += ["--stamp-ca", case + ".pem"]
                with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
                    try:
                        status = verify_receipt.main()
                    except SystemExit as usage:
                        status = usage.code
                print(["valid", "refused", "bad policy", "unreadable"][status])
            """;

    private static final String JAVASCRIPT = """
            import { readFileSync } from "node:fs";
            import * as v from "./index.js";
            globalThis.crypto ??= (await import("node:crypto")).webcrypto;
            const [key, ...cases] = process.argv.slice(1);
            for (const each of cases) {
              const read = (ending) => readFileSync(each + ending, "utf8");
              try {
                const policy = await v.parsePolicy(read(".policy"));
                const proved = await v.checkReceipt(v.savedJson(read(".json")), await v.parseSigners([[key]]), 1);
                await v.checkWitnesses(proved.checkpoint, policy);
                console.log(each.endsWith("stamp") && v.uncheckedStamp(proved.checkpoint).response[0] !== 48 ? "no DER" : "valid");
              } catch (problem) {
                console.log(problem instanceof v.Unreadable ? "bad policy" : problem instanceof v.Refused ? "refused" : problem);
              }
            }
            """;

    private static final NoteSigner A = witness("a.example", 1);
    private static final NoteSigner B = witness("b.example/w", 2);
    private static final NoteSigner C = witness("c.example", 3);
    private static final String THREE =
            "witness a " + A.key() + " https://a.example\n\twitness  b " + B.key() + "\r\nwitness c " + C.key() + "\n";

    /** @param files the path of its files, without their endings */
    private record Case(String files, String verdict) {
        boolean stamped() {
            return files.endsWith("stamp");
        }
    }

    private static final List<Case> CASES = new ArrayList<>();

    @TempDir
    private static Path directory;

    private static Receipt plain;
    private static SignedNote note;
    private static VerifierKey key;

    private static NoteSigner witness(String name, int seed) {
        byte[] bytes = new byte[NoteSigner.SEED_LENGTH];
        Arrays.fill(bytes, (byte) seed);
        return NoteSigner.ofWitness(name, bytes);
    }

    @BeforeAll
    static void writeCases() throws Exception {
        Checkpoint older;
        try (BlockDb db = BlockDb.open(directory.resolve("db"), Options.defaults())) {
            older = db.checkpoint();
            db.put(new byte[] {'k'}, new byte[] {'v'});
            plain = db.receipt(new byte[] {'k'});
            note = SignedNote.parse(plain.checkpoint());
            key = db.keys().get(0).key();
        }
        quorums(older.signedNote());
        unknownKeyTypes();
        badPolicies();
        try (StampAuthority authority = new StampAuthority(directory.resolve("authority"))) {
            stamps(authority, older);
        }
    }

    private static void quorums(SignedNote older) throws IOException {
        SignedNote.Line a = A.cosign(note, 1);
        SignedNote.Line b = B.cosign(note, 1_800_000_000);
        SignedNote.Line c = C.cosign(note, 0);
        add("valid", A.key() + " " + B.key() + " # both\n", receipt(a, b));
        add("refused", A.key() + "\n" + B.key(), receipt(a, a, c));
        add("refused", A.key().toString(), receipt());
        add("valid", "quorum none", receipt());
        String two = "\uFEFF# two of three\n" + THREE + "group g 2 a b c\nquorum g";
        add("valid", two, receipt(a, c));
        add("refused", two, receipt(b));
        add("refused", two, receipt(a, b, C.cosign(older, 1)));
        add("refused", two, receipt(a, b, C.cosign(note, Long.MAX_VALUE)));
        add("refused", two, receipt(a, b, C.sign(note)));
        byte[] backdated = b.signature().clone();
        backdated[4]--;
        add("refused", two, receipt(a, new SignedNote.Line(b.name(), b.keyId(), backdated)));
        String nested = THREE + "group either any a b\ngroup g all either c\nquorum g";
        add("valid", nested, receipt(b, c));
        add("refused", nested, receipt(a, b));
        add("valid", "log " + key + "\n" + THREE + "quorum a", receipt(a));
        add("refused", "log " + NoteSigner.ofSubmissions(note.origin(), "x").key() + "\nquorum none", receipt(a));
        add("valid", two, receipt(a, b).replace("\u2014", "?"));
        add("valid", two, receipt(a, b).replace(" ", "\n"));
    }

    /** Such a key never counts, and lowers no threshold. */
    private static void unknownKeyTypes() throws IOException {
        SignedNote.Line a = A.cosign(note, 1);
        SignedNote.Line b = B.cosign(note, 1);
        SignedNote.Line c = C.cosign(note, 1);
        // The key and its line have the sizes of ML-DSA-44.
        String unknown =
                withUnknownType("q.example+0123abcd+" + Base64.getEncoder().encodeToString(new byte[1313]));
        SignedNote.Line q = new SignedNote.Line("q.example", "0123abcd", new byte[2428]);
        String four = THREE + "witness q " + unknown + "\n";
        add("valid", four + "group g 2 a b q\nquorum g", receipt(a, b));
        add("valid", four + "group g 2 a b q\nquorum g", receipt(a, b, q));
        add("refused", four + "group g 2 a b q\nquorum g", receipt(a, q));
        add("refused", four + "group g all a b c q\nquorum g", receipt(a, b, c, q));
        add("refused", four + "quorum q", receipt(q));
        add("refused", A.key() + " " + unknown, receipt(a, q));
        add("bad policy", four + "witness r " + unknown + "\nquorum a", receipt(a));
        add("bad policy", four.replace("0123abcd", "0123") + "quorum a", receipt(a));

        // These lines would be valid if the keys were read as Ed25519.
        add("refused", withUnknownType(A.key().toString()), receipt(a));
        String log = "log " + withUnknownType(key.toString()) + "\n";
        add("refused", log + "quorum none", receipt());
        add("valid", log + "log " + key + "\nquorum none", receipt());
    }

    private static String withUnknownType(String published) {
        String[] parts = published.split("\\+", 3);
        byte[] typed = Base64.getDecoder().decode(parts[2]);
        typed[0] = 6;
        return parts[0] + "+" + parts[1] + "+" + Base64.getEncoder().encodeToString(typed);
    }

    private static void badPolicies() throws IOException {
        String receipt = receipt(A.cosign(note, 1));
        for (String policy : List.of(
                "",
                "# nothing",
                key.toString(),
                A.key() + "\n" + witness("another", 1).key(),
                A.key().toString().replace("a.example", "b.example"),
                THREE,
                THREE + "quorum d",
                THREE + "quorum a\nquorum none",
                THREE + "group g 0 a\nquorum g",
                THREE + "group g 2 a\nquorum g",
                THREE + "group g 2 a a\nquorum g",
                THREE + "group h any a\ngroup g 2 a h\nquorum g",
                THREE + "group g any g\nquorum g",
                THREE + "group none any a\nquorum none",
                THREE + "group a any b\nquorum a",
                THREE + "quorum a\nwitness",
                THREE + "quorum a\nwitnesses b")) {
            add("bad policy", policy, receipt);
        }
    }

    private static void stamps(StampAuthority authority, Checkpoint older) throws Exception {
        String signer = "-signer tsa.pem -inkey tsa.key -chain middle.pem";
        byte[] good = authority.reply(TimeStamp.request(Checkpoint.parse(note.toString()), 1), signer);
        byte[] forged = good.clone();
        forged[forged.length - 1] ^= 1;
        authority.certify("stranger", "", StampAuthority.NEW_KEY, "basicConstraints=critical,CA:true");
        String stamped = receipt(A.cosign(note, 1), Demands.stampLine(good));
        Path root = authority.root();
        addStamp("valid", stamped, root);
        addStamp("valid", stamped.replace("\u2014", "?").replace(" A", "\nA"), root);
        addStamp("refused", stamped, root.resolveSibling("stranger.pem"));
        addStamp("refused", receipt(), root);
        for (byte[] bad : List.of(forged, authority.reply(TimeStamp.request(older, 1), signer), new byte[] {48, 0})) {
            addStamp("refused", receipt(Demands.stampLine(bad)), root);
        }
        addStamp("valid", stamped, root.resolveSibling("middle.pem"));
        StampForms forms = new StampForms(authority, TimeStamp.request(Checkpoint.parse(note.toString()), 1));
        for (Map.Entry<String, byte[]> each : forms.honest().entrySet()) {
            addStamp(each.getKey(), "valid", receipt(Demands.stampLine(each.getValue())), root);
        }
        for (Map.Entry<String, byte[]> each : forms.forged().entrySet()) {
            addStamp(each.getKey(), "refused", receipt(Demands.stampLine(each.getValue())), root);
        }
    }

    private static String receipt(SignedNote.Line... lines) {
        String last = note.signatures().get(0).toString().strip();
        String more = String.join(
                "",
                Arrays.stream(lines)
                        .map(line -> "\\n" + line.toString().strip())
                        .toList());
        return plain.toJson().replace(last, last + more);
    }

    private static void add(String verdict, String policy, String receipt) throws IOException {
        write(new Case(directory + "/" + CASES.size(), verdict), policy, receipt);
    }

    private static void addStamp(String verdict, String receipt, Path roots) throws IOException {
        addStamp(Integer.toString(CASES.size()), verdict, receipt, roots);
    }

    private static void addStamp(String name, String verdict, String receipt, Path roots) throws IOException {
        Case added = new Case(directory + "/" + name + " stamp", verdict);
        write(added, "quorum none", receipt);
        Files.copy(roots, Path.of(added.files + ".pem"));
    }

    private static void write(Case added, String policy, String receipt) throws IOException {
        Files.writeString(Path.of(added.files + ".policy"), policy);
        Files.writeString(Path.of(added.files + ".json"), receipt);
        CASES.add(added);
    }

    @Test
    void inJava() throws Exception {
        for (Case each : CASES) {
            Receipt receipt = Receipt.parse(SavedText.json(Files.readString(Path.of(each.files + ".json"))));
            // A verifier that demands nothing accepts them all.
            Checkpoint checkpoint =
                    ReceiptVerifier.verify(receipt, List.of(Signer.of(key)), 1).checkpoint();
            assertEquals(each.verdict, verdict(each, checkpoint), each.files);
        }
    }

    private static String verdict(Case judged, Checkpoint checkpoint) throws IOException {
        try {
            Demands demands = Demands.NONE.withWitnesses(
                    WitnessPolicy.parse(Files.readString(Path.of(judged.files + ".policy"))));
            if (judged.stamped()) {
                demands = demands.withStamp(
                        PemFile.read(Path.of(judged.files + ".pem")).certificates());
            }
            assertEquals(judged.stamped(), demands.verify(checkpoint).stampedAt() != null);
            return "valid";
        } catch (MalformedException e) {
            return "bad policy";
        } catch (ProofException e) {
            assertEquals(judged.stamped() ? ProofException.Step.STAMP : ProofException.Step.WITNESSES, e.step());
            return "refused";
        }
    }

    /** It checks stamps with OpenSSL, and version 3.0 of that refuses four honest forms. */
    @Test
    @Tag("full")
    void inPython() throws Exception {
        String refused = ".*/(attributes sent out of order|unreadable certificate|Ed25519|qualified certificate) stamp";
        List<Case> cases =
                CASES.stream().filter(each -> !each.files.matches(refused)).toList();
        assertVerdicts(cases, "../tools", Program.PYTHON.require(), "-B", "-c", PYTHON);
    }

    /** It does not check stamps. */
    @Test
    @Tag("full")
    void inJavaScript() throws Exception {
        List<Case> cases = CASES.stream()
                .filter(each -> !each.stamped() || each.verdict.equals("valid"))
                .toList();
        assertVerdicts(
                cases, "../clients/js/src/verifier", Program.NODE.require(), "--input-type=module", "-e", JAVASCRIPT);
    }

    private static void assertVerdicts(List<Case> cases, String sources, String... program) throws Exception {
        List<String> command = new ArrayList<>(List.of(program));
        command.add(key.toString());
        cases.forEach(each -> command.add(each.files));
        Process process = new ProcessBuilder(command)
                .directory(Path.of(sources).toFile())
                .redirectErrorStream(true)
                .start();
        List<String> printed = new String(process.getInputStream().readAllBytes(), UTF_8)
                .lines()
                .toList();
        assertEquals(cases.size(), printed.size(), printed::toString);
        assertEquals(
                List.of(),
                IntStream.range(0, cases.size())
                        .filter(i -> !cases.get(i).verdict.equals(printed.get(i)))
                        .mapToObj(i -> cases.get(i) + ": " + printed.get(i))
                        .toList());
        assertEquals(0, process.waitFor());
    }
}
