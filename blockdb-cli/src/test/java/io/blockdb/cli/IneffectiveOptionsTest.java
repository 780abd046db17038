package io.blockdb.cli;

import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.IneffectiveOptions;
import io.blockdb.cli.options.RootCommand;
import io.blockdb.cli.output.Streams;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** An option that the user gave and that has no effect gets a warning. */
@Tag("gate")
final class IneffectiveOptionsTest {
    /** The arguments of {@code blockdb-cli} in a document, up to the end of the line or the next shell operator. */
    private static final Pattern EXAMPLE =
            Pattern.compile("blockdb-cli((?: +(?:'[^'\n]*'|\"[^\"\n]*\"|[^\\s'\"`|;&<>#)])+)+)");

    /** Only parses the arguments, so no file is read and no server is contacted. */
    private static List<String> warnings(Map<String, String> environment, String arguments) {
        OutputStream discarded = OutputStream.nullOutputStream();
        Streams streams = new Streams(InputStream.nullInputStream(), discarded, discarded, "", environment);
        String[] words = ShellWords.split(arguments).toArray(new String[0]);
        CommandLine line = CommandTree.of(new CliSession(streams, InstantSource.system()), words);
        return IneffectiveOptions.warnings(line.parseArgs(words), (RootCommand) line.getCommand());
    }

    /** Each row has a command line, its ineffective options, the end of their warnings, and a line without any. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            -d a check f --key k --timeout 1 --signer s | --data-dir --timeout --signer | , because 'check' opens no database | check f --key k
            --url u backup verify b | --url | , because 'backup verify' opens no database | --url u backup b
            cluster recover --memtable-size 1MB | --memtable-size | , because 'cluster recover' has fixed settings | pack --memtable-size 1MB
            -d a bench --dir b | --data-dir | with --dir | -d a bench
            get k --wal-sync-interval 1 --signing-key f | --wal-sync-interval --signing-key | , because 'get' only reads | get k --signing-key f --verified
            auth token list --signer s | --signer | , because 'auth token list' only reads | auth token create n --signer s
            verify --compaction-threshold 2 | --compaction-threshold | , because 'verify' only reads | verify --compaction-threshold 2 --repair
            get k --token-file f --timeout 1 --tls-ca f | --token-file --timeout --tls-ca | without --url | get k --token-file f --url u
            --url http://h get k --tls-cert f --tls-key f | --tls-cert --tls-key | without an https:// URL | --url HTTPS://h get k --tls-ca f
            put k v --vault-ca f --signer-timeout 1 | --vault-ca --signer-timeout | without --signer or --previous-signer | put k v --vault-ca f --signer s
            put k v --checkpoint-interval 1 | --checkpoint-interval | without 'interactive' or 'tx run' | tx run f --checkpoint-interval 1
            get k --timeout 1 | --timeout | without --url | doctor --timeout 1
            -d a completion bash | --data-dir | , because 'completion' opens no database | -d a check --help
            scan --key-encoding hex | --key-encoding | without --prefix, --from or --to | scan --key-encoding hex --to 00
            export --key-encoding hex | --key-encoding | without --prefix, --from or --to | export --key-encoding hex --prefix 00
            diff --key-encoding hex | --key-encoding | without --prefix | diff --key-encoding hex --prefix 00
            hold place h -t t --reason r --key-encoding hex | --key-encoding | without --prefix | hold place h -t t --reason r
            watch --key-encoding hex | --key-encoding | without KEY or --prefix | watch 00 --key-encoding hex
            evidence -t t --output f --key-encoding hex | --key-encoding | without KEY or --prefix | evidence 00 --output f --key-encoding hex
            verify --key-encoding hex | --key-encoding | without --key | verify --key-encoding hex --key 00
            check f --key k --key-encoding hex | --key-encoding | without --get, --history, --prefix, --from or --to | check-state f --key k --key-encoding hex --get 00
            scan --count --keys-only --proved | --keys-only | with --count | scan --keys-only --proved
            diff --keys-only --sum a | --keys-only | with --sum | diff --count --sum a
            table alter t --keep 1d --yes | --yes | without --erase-after | table alter t --erase-after 1d --yes
            import f --dry-run --stop-on-warning | --stop-on-warning | with --dry-run | import f --stop-on-warning
            export --force | --force | without --output or --proofs | export --force -o f
            follow --status -t a --events b --secret-file f | --table --events --secret-file | with --status | follow --check -t a --secret-file f
            follow --check --schema s --exclude a.b --columns a.b --hash-key a --authors | --schema --exclude --columns --hash-key --authors | with --check | follow --remove --schema s
            follow --remove --proved --metrics-file f | --proved --metrics-file | with --remove | follow --once --proved --metrics-file f
            verify --quick --temp-dir d | --temp-dir | with --quick | verify --temp-dir d
            audit --key k --stamp-ca f --min-lock 1d | --min-lock | without --bucket | audit --key k --bucket b --min-lock 1d
            audit --key k --witnesses f --full | --full | without --bucket or --stamp-ca | audit --key k --stamp-ca f --full
            audit --key k --checkpoint f --max-age 1d --since 2026-01-01 | --max-age --since | without --bucket, --stamp-ca or --witnesses | audit --key k --witnesses f --max-age 1d
            receipt --sequence 1 -t t | --table | without KEY | receipt k --sequence 1 -t t
            erase --pending -t t --author a --on-behalf-of u --reference r | --table --author --on-behalf-of --reference | with --pending | erase --resume --author a
            erase --due --wait 1 --key-encoding hex | --wait --key-encoding | with --due | erase k --wait 1 --key-encoding hex
            help put --all | --all | with COMMAND | help --all
            key --ledger l rotate | --ledger | before 'rotate': put it after that word | key rotate --ledger l
            backup --with-keys verify b | --with-keys | with 'verify' | backup --with-keys b
            log --kind , | --kind | , because its list is empty | log --kind added,
            """)
    void anIneffectiveOptionGetsAWarning(String line, String options, String reason, String effective) {
        assertEquals(
                Stream.of(options.split(" ", -1))
                        .map(option -> option + " has no effect" + (reason.startsWith(",") ? "" : " ") + reason)
                        .toList(),
                warnings(Map.of(), line));
        assertEquals(List.of(), warnings(Map.of(), effective));
    }

    @Test
    void aGlobalOptionMayBeOverridden() {
        assertEquals(
                List.of("the first --data-dir has no effect, because a later one overrides it"),
                warnings(Map.of(), "-d a get k -d b"));
        assertEquals(List.of(), warnings(Map.of(), "-d a get k -d a"));
    }

    @Test
    void theRulesKnowEveryGlobalOptionWithAValue() {
        for (OptionSpec option :
                CommandTree.whole(CliHarness.emptySession()).getCommandSpec().options()) {
            String name = option.longestName();
            if (option.arity().max() > 0 && !name.equals("--color")) {
                assertEquals(
                        1, warnings(Map.of(), "check f --key k " + name + " x").size(), name);
            }
        }
    }

    @Test
    void aVariableSatisfiesAConditionAndCausesNoWarning() {
        Map<String, String> server = Map.of("BLOCKDB_URL", "https://h", "BLOCKDB_TOKEN_FILE", "f");
        assertEquals(List.of(), warnings(server, "get k --tls-ca f"));
        assertEquals(List.of(), warnings(server, "check f --key k"));
        assertEquals(List.of("--tls-ca has no effect without --url"), warnings(server, "-d a get k --tls-ca f"));
        assertEquals(List.of("--timeout has no effect without --url"), warnings(server, "demo --timeout 1"));
        assertEquals(List.of(), warnings(Map.of("BLOCKDB_SIGNER", "s"), "put k v --vault-ca f"));
    }

    @Test
    void aScriptKeepsItsWritesOutputAndExitCode(@TempDir Path temp) {
        CliHarness cli = new CliHarness(temp);
        Result stored = cli.run("put", "k", "v", "--timeout", "1");
        assertEquals("Warning: --timeout has no effect without --url\n", stored.otherMessages());
        assertEquals(0, stored.exit());

        Result scanned = cli.input("scan --key-encoding hex -o raw\n").run("interactive");
        assertEquals("Warning: --key-encoding has no effect without --prefix, --from or --to\n", scanned.err());
        assertEquals(cli.input("scan -o raw\n").run("interactive").done(), scanned.out());
        assertEquals(0, scanned.exit());
    }

    @Test
    void aBatchWarnsOnlyIfNoLineNeedsTheTableOption(@TempDir Path temp) {
        CliHarness cli = new CliHarness(temp);
        String named = "{\"table\":\"orders\",\"key\":\"a\",\"value\":\"1\"}\n";
        assertSays(
                0,
                "Warning: --table has no effect, because every line names its own table, such as 'orders'",
                cli.input(named).run("batch", "-", "-t", "copy"));
        assertEquals("1\n", cli.run("get", "a", "-t", "orders").done());

        cli.input(named).run("batch", "-", "-t", "orders").done();
        cli.input(named).run("batch", "-").done();
        cli.input(named.replace("orders", "sales") + "{\"key\":\"b\",\"value\":\"2\"}\n")
                .run("batch", "-", "-t", "copy")
                .done();
    }

    @Test
    void aWorkbookIgnoresTheFormatAndADecimalMarkWithoutAType(@TempDir Path temp) {
        Result result = new CliHarness(temp)
                .run(
                        "import",
                        "../clients/js/console-test/bills.xlsx",
                        "--sheet=March",
                        "--key=no",
                        "--format=csv",
                        "--decimal-comma");
        assertSays(0, "Warning: --format has no effect, because the file is a workbook", result);
        assertSays(0, "Warning: an option has no effect: --decimal-comma needs a column of numbers", result);
    }

    @Test
    void noExampleOfTheManualOrTheHelpWarns() throws IOException {
        StringBuilder text = new StringBuilder(Files.readString(Path.of("../README.md")));
        try (Stream<Path> docs = Files.walk(Path.of("../docs"))) {
            for (Path page :
                    docs.filter(file -> file.toString().endsWith(".md")).toList()) {
                text.append(Files.readString(page));
            }
        }
        addHelp(CommandTree.whole(CliHarness.emptySession()), text);
        List<String> warned = new ArrayList<>();
        int parsed = 0;
        for (Matcher example = EXAMPLE.matcher(text.toString().replaceAll(" *\\\\\n *", " ")); example.find(); ) {
            try {
                // A page may have exported the URL in an earlier example.
                for (String warning : warnings(Map.of("BLOCKDB_URL", "https://h"), example.group(1))) {
                    warned.add(example.group() + ": " + warning);
                }
                parsed++;
            } catch (ParameterException | ShellWords.IncompleteStatementException e) {
                // Prose, or a synopsis with placeholders.
            }
        }
        assertEquals(List.of(), warned);
        assertTrue(parsed > 400, parsed + " examples");
    }

    private static void addHelp(CommandLine command, StringBuilder text) {
        text.append(String.join("\n", command.getCommandSpec().usageMessage().footer()))
                .append('\n');
        command.getSubcommands().values().forEach(each -> addHelp(each, text));
    }
}
