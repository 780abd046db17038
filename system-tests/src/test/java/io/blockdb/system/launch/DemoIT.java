package io.blockdb.system.launch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.LaunchedServer;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The demo has what docs/reference/cli.md promises, and leaves nothing behind. */
@Timeout(300)
@Tag("gate")
class DemoIT {
    @TempDir
    private Path directory;

    @Test
    @Tag("full")
    void anAuditorFindsWhatTheManualPromises() throws Exception {
        Path temporary = Files.createDirectory(directory.resolve("tmp"));
        ProcessBuilder builder = Launched.prepare(Launched.CLI, "demo", "--port", "0", "--output", "json");
        builder.environment().put("BLOCKDB_JAVA_OPTS", "-Xmx256m -Djava.io.tmpdir=" + temporary);
        builder.environment().put("BLOCKDB_DATA_DIR", directory.resolve("real").toString());
        Process demo = builder.redirectErrorStream(true).start();
        String url;
        try {
            String line = demo.inputReader().readLine();
            Matcher said = Pattern.compile("\\{\"url\":\"(http://127.0.0.1:\\d+)\",\"password\":\"(.{14})\"}")
                    .matcher(line);
            assertTrue(said.matches(), line);
            url = said.group(1);
            String login = "auditor:" + said.group(2);
            assertEquals(
                    401,
                    open(url + "/api/v1/tables", "auditor:not the password").getResponseCode());
            for (List<String> expected : List.of(
                    List.of("history/acme/2026-03/P-1042?table=payments", "12480.00.*bank-feed.*10480.00.*jonas"),
                    List.of("history/acme/2026-06/INV-2183?table=invoices", "open.*jonas.*paid.*maria"),
                    List.of("history/borealis/2026-04/P-1900?table=payments", "\"put\".*\"delete\""),
                    List.of("history/cobalt/2026-06/DRAFT-1?table=invoices", "expires_at"),
                    List.of("get/acme/2026-03/P-1042?table=payments&at=2026-04-08", "12480.00"),
                    List.of("get/acme/2026-03/P-1042?table=payments&at=2026-04-09", "10480.00"),
                    List.of("history/cobalt/2026-03/INV-2184?table=invoices", "7350.00.*\"delete\".*jonas"),
                    List.of("erasures", "private-0017.*Article 17"),
                    List.of("activity?author=ann&from=2026-12-13", "T-874.*office-app.*4400.00.*T-871.*terms_days"),
                    List.of("activity?kind=added&from=2026-03-31&where=date+starts+with+'2026-03'", "INV-2185.*P-1902"),
                    List.of("diff?table=expenses&from=2026-03-31&count=true", "added\":0,\"changed\":2,\"deleted\":1"),
                    List.of("activity?scope=admin&table=expenses", "Shortened .* from 15 years to 11 years"),
                    List.of(
                            "diff?table=expenses&from=2026-03-31&author=jonas",
                            "\"elements\":..\"field\":\"lines.1.\""),
                    List.of("holds", "tax-audit-2026"),
                    List.of("history/acme/2026-06/P-1901?table=payments", "INV-2183.*maria"),
                    List.of("state/scan?table=payments&prefix=acme/2026-03/", "checkpoint"))) {
                String answer = new String(
                        open(url + "/api/v1/" + expected.get(0), login)
                                .getInputStream()
                                .readAllBytes(),
                        UTF_8);
                assertTrue(Pattern.compile(expected.get(1)).matcher(answer).find(), () -> expected + ": " + answer);
            }
        } finally {
            demo.destroy();
            demo.waitFor();
        }
        assertThrows(ConnectException.class, () -> open(url, "").getResponseCode());
        try (Stream<Path> left = Files.list(temporary)) {
            assertEquals(List.of(), left.toList());
        }
        assertFalse(Files.exists(directory.resolve("real")));
    }

    private static HttpURLConnection open(String url, String login) throws Exception {
        HttpURLConnection connection =
                (HttpURLConnection) URI.create(url).toURL().openConnection();
        connection.setRequestProperty(
                "Authorization", "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
        return connection;
    }

    @Test
    @Tag("full")
    void aServerIsFilledOnlyOnce() throws Exception {
        try (LaunchedServer server = LaunchedServer.start(directory, "")) {
            CliHarness cli = new CliHarness(directory.resolve("unused")).unset("BLOCKDB_DATA_DIR");
            assertTrue(cli.run("demo", "--url", server.url()).done().contains(server.url()));
            assertTrue(cli.run("get", "--url", server.url(), "-t", "payments", "acme/2026-03/P-1042")
                    .done()
                    .contains("10480.00"));
            cli.run("demo", "--url", server.url())
                    .failed(
                            ExitCode.USAGE,
                            "Error: the server has a table customers already: use an empty server for the demo");
        }
    }

    @Test
    void aDirectoryInUseIsLeftAlone() throws Exception {
        CliHarness cli = new CliHarness(directory);
        cli.run("put", "k", "v").done();
        var before = cli.fingerprint();
        cli.run("demo", "--port", "0", "-d", directory.toString())
                .failed(
                        ExitCode.USAGE,
                        "Error: " + directory + " is not an empty directory: name a new one for the demo");
        assertEquals(before, cli.fingerprint());
    }
}
