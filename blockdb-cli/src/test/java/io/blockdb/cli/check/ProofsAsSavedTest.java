package io.blockdb.cli.check;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.SigningKey;
import io.blockdb.testing.Program;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command line, the Python verifier and the page /check give the same verdicts on files as people save them. */
@Tag("gate")
final class ProofsAsSavedTest {
    private static final String TABLE = "Überweisungen im Mai";
    private static final String MARK = "\uFEFF";

    /** Runs the verifier once for each line of arguments, and prints its exit codes. */
    private static final String PYTHON = """
        import os, sys, verify_receipt
        sys.stdout = sys.stderr = open(os.devnull, "w")
        for line in sys.argv[1:]:
            sys.argv[1:] = line.split("\\t")
            print(verify_receipt.main(), file=sys.__stdout__)
        """;

    @TempDir
    private Path temp;

    private CliHarness cli;
    private String key;
    private String receipt;
    private int files;

    /** What happens to a text on its way. */
    private static Map<String, Function<String, byte[]>> ways() {
        Map<String, Function<String, byte[]>> ways = new LinkedHashMap<>();
        ways.put("CRLF", text -> utf8(text.replace("\n", "\r\n")));
        ways.put("CR", text -> utf8(text.replace("\n", "\r")));
        ways.put("CRLF twice", text -> utf8(text.replace("\n", "\r\r\n")));
        ways.put("no last line feed", text -> utf8(text.strip()));
        ways.put("empty lines", text -> utf8("\n\n" + text.replace("\n", "\n\n")));
        ways.put("spaces", text -> utf8("    " + text.replace("\n", " \n\t\u00a0")));
        ways.put("quoted", text -> utf8(text.replaceAll("(?m)^", "> > ")));
        ways.put("byte-order mark", text -> utf8(MARK + text));
        ways.put("UTF-16LE", text -> (MARK + text.replace("\n", "\r\n")).getBytes(UTF_16LE));
        ways.put("UTF-16BE", text -> (MARK + text).getBytes(UTF_16BE));
        ways.put("UTF-16LE without a mark", text -> text.getBytes(UTF_16LE));
        ways.put("UTF-16BE without a mark", text -> text.getBytes(UTF_16BE));
        ways.put("ANSI", text -> text.getBytes(Charset.forName("windows-1252")));
        ways.put("ASCII", text -> text.getBytes(US_ASCII));
        ways.put("hyphens", text -> utf8(text.replace("\u2014", "--")));
        ways.put("read as Latin-1", text -> utf8(new String(utf8(text), ISO_8859_1)));
        for (String page : List.of("IBM437", "IBM850", "windows-1252")) {
            ways.put(
                    "PowerShell with " + page,
                    text -> (MARK + new String(utf8(text), Charset.forName(page))).getBytes(UTF_16LE));
        }
        return ways;
    }

    private static Map<String, Function<String, byte[]>> waysWithWrapping() {
        Map<String, Function<String, byte[]>> ways = ways();
        ways.put("wrapped at spaces", text -> utf8(text.replace(" ", "\r\n")));
        ways.put("wrapped at 76", text -> utf8(text.replaceAll(".{76}", "$0\r\n")));
        return ways;
    }

    private static byte[] utf8(String text) {
        return text.getBytes(UTF_8);
    }

    private String file(byte[] content) throws IOException {
        return Files.write(temp.resolve("file" + files++), content).toString();
    }

    @BeforeEach
    void write() {
        cli = new CliHarness(temp.resolve("data"));
        cli.run("put", "bill", "paid", "--table", TABLE).done();
        receipt = cli.run("receipt", "bill", "--table", TABLE).done();
        key = cli.run("key").done();
    }

    /** A command of the command line, and the exit code that every verifier must give. */
    private record Case(String name, int exit, List<String> arguments) {
        Case(String name, int exit, String... arguments) {
            this(name, exit, List.of(arguments));
        }
    }

    private static void assertExits(List<Case> cases, List<String> command) throws Exception {
        Process process = new ProcessBuilder(command)
                .directory(Path.of("../tools").toFile())
                .redirectErrorStream(true)
                .start();
        String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
        List<String> exits = printed.lines().toList();
        assertEquals(cases.size(), exits.size(), printed);
        for (int i = 0; i < cases.size(); i++) {
            assertEquals(
                    "" + cases.get(i).exit(),
                    exits.get(i),
                    command.get(0) + ": " + cases.get(i).name());
        }
    }

    private void assertCommandLine(List<Case> cases) {
        for (Case each : cases) {
            CliHarness.Result result = cli.run(each.arguments().toArray(String[]::new));
            assertEquals(each.exit(), result.exit(), each.name() + ": " + result.err());
            if (each.exit() != ExitCode.COULD_NOT) {
                String[] arguments = each.arguments().toArray(String[]::new);
                arguments[0] = "check";
                CliHarness.Result recognised = cli.run(arguments);
                assertEquals(each.exit(), recognised.exit(), each.name() + ": " + recognised.err());
                assertEquals(result.out(), recognised.out(), each.name());
            }
        }
    }

    private void assertPrograms(List<Case> cases) throws Exception {
        assertCommandLine(cases);
        List<String> command = new ArrayList<>(List.of(Program.PYTHON.require(), "-B", "-c", PYTHON));
        cases.forEach(each -> command.add(String.join("\t", each.arguments()).replaceFirst("^check-", "")));
        assertExits(cases, command);
    }

    private void assertPage(List<Case> cases, String keyFile, int threshold) throws Exception {
        List<String> command = new ArrayList<>(
                List.of(Program.NODE.require(), "../blockdb-server/src/test/js/verdicts.mjs", keyFile, "" + threshold));
        cases.forEach(each -> command.add(each.arguments().get(1)));
        assertExits(cases, command);
    }

    private Case receiptCase(String name, int exit, byte[] content) throws IOException {
        return new Case(name, exit, "check-receipt", file(content), "--key", key);
    }

    @Test
    void aReceiptIsValidHoweverItWasSavedAndAForgeryIsNot() throws Exception {
        List<Case> cases = new ArrayList<>();
        Map<String, Function<String, byte[]>> ways = waysWithWrapping();
        for (Map.Entry<String, Function<String, byte[]>> way : ways.entrySet()) {
            cases.add(receiptCase(way.getKey(), ExitCode.DONE, way.getValue().apply(receipt)));
        }
        for (String name : List.of("CRLF", "PowerShell with IBM850", "wrapped at spaces")) {
            Function<String, byte[]> way = ways.get(name);
            cases.add(receiptCase("value, " + name, ExitCode.NO, way.apply(receipt.replace("cGFpZA==", "b3dlZA=="))));
            cases.add(receiptCase("table, " + name, ExitCode.NO, way.apply(receipt.replace("im Mai", "im Juni"))));
        }
        cases.add(receiptCase("other umlaut", ExitCode.NO, utf8(receipt.replace('Ü', 'Ö'))));
        for (String unreadable : List.of(
                "",
                "{}",
                "<html>",
                "[".repeat(100_000),
                receipt.substring(0, receipt.length() / 2),
                receipt.replace("\"version\":1", "\"version\":2"),
                receipt.replace("{", "{\"height\":1,"),
                receipt.replace("\\n\\n", "\\n"),
                "{\"bundle\":2,\"parts\":[]}")) {
            cases.add(receiptCase("unreadable " + cases.size(), ExitCode.COULD_NOT, utf8(unreadable)));
        }
        cases.add(receiptCase("binary", ExitCode.COULD_NOT, new byte[] {'P', 'K', 3, 4, -1, -2, 0}));
        assertPrograms(cases);
        assertPage(cases, file((MARK + key.replace("\n", "\r\n\r\n")).getBytes(UTF_16LE)), 1);
    }

    @Test
    void checkpointsGrowthAndKeysAreReadHoweverTheyWereSaved() throws Exception {
        String old = cli.run("checkpoint").done();
        cli.run("put", "later", "x").done();
        cli.run("checkpoint").done();
        String kept = file(utf8(old));
        String growth = cli.run("prove-consistency", "--from", kept).done();
        List<Case> cases = new ArrayList<>();
        for (Map.Entry<String, Function<String, byte[]>> way :
                waysWithWrapping().entrySet()) {
            String note = file(way.getValue().apply(old));
            String keys = ways().containsKey(way.getKey()) ? file(way.getValue().apply(key)) : key;
            String proof = file(way.getValue().apply(growth));
            cases.add(new Case(way.getKey(), ExitCode.DONE, "check-consistency", note, proof, "--key", keys));
        }
        String proof = file(utf8(growth));
        String forged = file(utf8(old.replace("\n2\n", "\n1\n").replace("\n", "\r\n")));
        String cut = file(utf8(old.substring(0, 50)));
        String absent = temp.resolve("absent").toString();
        cases.add(new Case("forged", ExitCode.NO, "check-consistency", forged, proof, "--key", key));
        cases.add(new Case("cut", ExitCode.COULD_NOT, "check-consistency", cut, proof, "--key", key));
        cases.add(new Case("no proof", ExitCode.COULD_NOT, "check-consistency", kept, kept, "--key", key));
        cases.add(new Case("absent", ExitCode.COULD_NOT, "check-consistency", absent, proof, "--key", key));
        assertPrograms(cases);

        String mailed = file((MARK + old.replace("\n", "\r\n")).getBytes(UTF_16LE));
        assertEquals(growth, cli.run("prove-consistency", "--from", mailed).done());
        cli.run("check-receipt", file(utf8(receipt)), "--key", MARK + key.strip() + "\r", "--checkpoint", mailed)
                .done();
        assertEquals(
                ExitCode.DONE,
                cli.run("verify", "--checkpoint", mailed, "--verifier-key", MARK + key)
                        .exit());
    }

    @Test
    void anExportIsReadHoweverItWasSaved() throws Exception {
        String export = cli.run("export", "--proofs", "-").out();
        List<Case> cases = new ArrayList<>();
        for (Map.Entry<String, Function<String, byte[]>> way : ways().entrySet()) {
            cases.add(new Case(
                    way.getKey(),
                    ExitCode.DONE,
                    "check-export",
                    file(way.getValue().apply(export)),
                    "--key",
                    key));
        }
        Map<String, Integer> harmed = Map.of(
                "",
                ExitCode.COULD_NOT,
                receipt,
                ExitCode.COULD_NOT,
                export.substring(0, export.length() - 20),
                ExitCode.COULD_NOT,
                export.replaceFirst("(?m)^\\{\"header.*\n", ""),
                ExitCode.NO);
        for (Map.Entry<String, Integer> each : harmed.entrySet()) {
            cases.add(
                    new Case(each.getKey(), each.getValue(), "check-export", file(utf8(each.getKey())), "--key", key));
        }
        assertCommandLine(cases);
    }

    @Test
    void oneTextListsTheSignersOfACluster() throws Exception {
        Checkpoint signed = Checkpoint.parse(Receipt.parse(receipt).checkpoint());
        List<SigningKey> secrets = new ArrayList<>();
        for (byte seed = 1; seed <= 3; seed++) {
            secrets.add(SigningKey.of(Arrays.copyOf(new byte[] {seed}, 32)));
        }
        Object[] keys = secrets.stream()
                .map(secret -> secret.verifierKey(signed.origin()))
                .toArray();
        String byTwo = Checkpoint.sign(signed.origin(), signed.treeSize(), signed.root(), secrets.subList(0, 2))
                .note();
        String cosigned = file(utf8(receipt.replace(signed.note().replace("\n", "\\n"), byTwo.replace("\n", "\\n"))));
        Map<String, Integer> lists = Map.of(
                "%s\n%s\n%s\n", ExitCode.DONE,
                "%s\r\n\r\n%s\r\n%s\r\n", ExitCode.DONE,
                "%s,%s\n%s\n", ExitCode.NO,
                "%s\r\n%s\r\n\r\n%s\r\n", ExitCode.NO);
        List<Case> cases = new ArrayList<>();
        for (Map.Entry<String, Integer> list : lists.entrySet()) {
            String text = list.getKey().formatted(keys);
            Case each = new Case(text, list.getValue(), "check-receipt", cosigned, "--key", text, "--threshold", "2");
            cases.add(each);
            assertPage(List.of(each), file(utf8(text)), 2);
        }
        assertPrograms(cases);
    }

    @Test
    void pythonShowsAValueThatNoTerminalObeys() throws Exception {
        cli.run("put", "odd", "a\u001b[2J\n\u202e" + "x".repeat(2000)).done();
        String odd = file(utf8(cli.run("receipt", "odd").done()));
        Process python = new ProcessBuilder(
                        Program.PYTHON.require(), "-B", "../tools/verify_receipt.py", "receipt", odd, "--key", key)
                .redirectErrorStream(true)
                .start();
        String printed = new String(python.getInputStream().readAllBytes(), UTF_8);
        assertTrue(
                printed.contains("verified, 2009 bytes; it begins: 'a\\x1b[2J\\n\\u202e" + "x".repeat(993) + "'\n"),
                printed);
    }
}
