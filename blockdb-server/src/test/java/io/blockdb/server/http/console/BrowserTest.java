package io.blockdb.server.http.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.proof.ShardLayout;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.ShardedServers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Uses the pages as people do, in a real browser. Skipped if there is none. {@code -Dblockdb.pictures=DIRECTORY} saves
 * pictures of the pages.
 */
@Timeout(120)
@Tag("gate")
class BrowserTest {
    private static final Path SAMPLE =
            Path.of("../docs/internals/verify-by-hand").toAbsolutePath().normalize();
    private static final int NARROW = 360;

    @TempDir
    private Path temp;

    /** Checks that the page fits narrow screens, and saves pictures if asked. */
    private static void look(Browser browser, String name) throws Exception {
        String directory = System.getProperty("blockdb.pictures");
        for (boolean dark : new boolean[] {false, true}) {
            for (int width : new int[] {1100, NARROW}) {
                browser.resize(width, 700, dark);
                Object wide = browser.evaluate("document.documentElement.scrollWidth");
                assertTrue(((Number) wide).intValue() <= width, name + " is " + wide + " pixels wide on " + width);
                if (directory != null) {
                    browser.picture(Path.of(directory, name + "-" + width + (dark ? "-dark" : "") + ".png"));
                }
            }
        }
        browser.resize(1100, 700, false);
    }

    private static void clear(Browser browser) throws Exception {
        browser.evaluate("for (const id of ['receipt', 'key']) document.getElementById(id).value = '';"
                + "document.getElementById('result').replaceChildren()");
    }

    @Test
    void receiptsAreCheckedInTheBrowser() throws Exception {
        String receipt = Files.readString(SAMPLE.resolve("receipt.json"));
        String key = Files.readString(SAMPLE.resolve("blockdb.vkey"));
        Path copy = temp.resolve("check.html");
        try (Browser browser = new Browser(temp.resolve("browser"));
                RunningServer server = new RunningServer(temp.resolve("db"))) {
            browser.open("http://127.0.0.1:" + server.port() + "/check");
            look(browser, "check-empty");
            browser.choose("#receipt-file", SAMPLE.resolve("receipt.json"));
            browser.choose("#key-file", SAMPLE.resolve("blockdb.vkey"));
            browser.awaitText("Verified: This value is in the ledger, unchanged.");
            browser.awaitText("paid 120 EUR");
            look(browser, "check-proved");

            // As editors and shells save text.
            String lines = receipt.strip().replace(",\"", ",\r\n  \"") + "\r\n";
            for (byte[] saved : List.of(
                    ("\uFEFF" + lines).getBytes(StandardCharsets.UTF_8),
                    ("\uFEFF" + lines).getBytes(StandardCharsets.UTF_16LE))) {
                clear(browser);
                browser.choose(
                        "#key-file",
                        Files.write(temp.resolve("key"), ("\uFEFF" + key + "\r\n").getBytes(StandardCharsets.UTF_8)));
                browser.choose("#receipt-file", Files.write(temp.resolve("saved"), saved));
                browser.awaitText("Verified:");
            }

            String changed = receipt.replace("cGFpZCAxMjAg", "cGFpZCA5MjAg");
            browser.choose("#receipt-file", Files.writeString(temp.resolve("changed"), changed));
            browser.awaitText("Not valid: the value is not the one that was written");
            look(browser, "check-refused");
            browser.choose("#receipt-file", Files.writeString(temp.resolve("cut"), receipt.substring(0, 200)));
            browser.awaitText("This could not be checked: ");
            look(browser, "check-unreadable");

            // Dropped together, anywhere on the page, and then with the keyboard only.
            clear(browser);
            browser.evaluate("(() => { const files = new DataTransfer();"
                    + "files.items.add(new File([" + JsonTree.text(key) + "], 'k'));"
                    + "files.items.add(new File([" + JsonTree.text(receipt) + "], 'r'));"
                    + "document.body.dispatchEvent(new DragEvent('drop', {bubbles: true, dataTransfer: files})); })()");
            browser.awaitText("Verified:");
            browser.evaluate("document.getElementById('key').focus()");
            browser.evaluate("document.getElementById('result').replaceChildren()");
            browser.press("Tab");
            browser.press("Tab");
            browser.press("Tab");
            assertEquals("check", browser.evaluate("document.activeElement.id"));
            browser.press("Enter");
            browser.awaitText("Verified:");

            assertEquals(List.of(), browser.complaints());
            browser.open("http://" + Browser.PLAIN_NAME + ":" + server.port() + "/check");
            browser.awaitText("Browsers offer their cryptography only to pages from HTTPS");

            Files.writeString(copy, server.get("/check").body());
        }
        // The saved page works without the server.
        try (Browser browser = new Browser(temp.resolve("offline"))) {
            browser.open(copy.toUri().toString());
            browser.choose("#receipt-file", SAMPLE.resolve("receipt.json"));
            browser.choose("#key-file", SAMPLE.resolve("blockdb.vkey"));
            browser.awaitText("Verified:");
            assertEquals(List.of(), browser.complaints());
        }
    }

    @Test
    void whatARetiredKeyHasSignedNeedsTheProofToItsEnd() throws Exception {
        try (RunningServer server = new RunningServer(temp.resolve("db"));
                Browser browser = new Browser(temp.resolve("browser"))) {
            server.post("/api/v1/put", "{\"key\":\"early\",\"value\":\"v\"}");
            String receipt = server.get("/api/v1/receipt/early").body();
            String evidence = server.get("/api/v1/evidence?key=early&version=4").body();
            server.post("/api/v1/put", "{\"key\":\"late\",\"value\":\"v\"}");
            String[] end =
                    server.get("/api/v1/ledger/checkpoint?at_least=3").body().split("\n", -1);
            String list = "blockdb key list 1\nledger %s\nkey a %s until %s %s\n"
                    .formatted(
                            end[0],
                            server.get("/api/v1/ledger/keys", "Accept: text/plain")
                                    .body()
                                    .strip(),
                            end[1],
                            end[2]);
            Path proof = Files.writeString(
                    temp.resolve("proof"),
                    server.get("/api/v1/ledger/consistency?from=2&to=3").body());

            browser.open("http://127.0.0.1:" + server.port() + "/check");
            browser.choose("#key-file", Files.writeString(temp.resolve("list"), list));
            browser.choose("#receipt-file", Files.writeString(temp.resolve("receipt"), receipt));
            browser.awaitText("Open: this rests on the word of a retired key");
            look(browser, "check-retired");
            browser.choose("#receipt-file", proof);
            browser.awaitText("Verified: This value");
            browser.choose("#receipt-file", Files.writeString(temp.resolve("evidence"), evidence));
            browser.awaitText("has been retired since");
            browser.evaluate("document.querySelector('#kept button').click()");
            browser.awaitText("ask the owner for the consistency proof");
            assertEquals(List.of(), browser.complaints());
        }
    }

    @Test
    void theInterfaceIsDescribed() throws Exception {
        try (RunningServer server = new RunningServer(temp.resolve("db"));
                Browser browser = new Browser(temp.resolve("browser"))) {
            browser.open("http://127.0.0.1:" + server.port() + "/docs");
            browser.awaitText("Tables as paths");
            look(browser, "docs");
        }
    }

    @Test
    @Tag("full")
    void receiptsAndBundlesOfShardsAreChecked() throws Exception {
        try (ShardedServers cluster = new ShardedServers(temp, 2, Map.of());
                Browser browser = new Browser(temp.resolve("browser"))) {
            RunningServer server = cluster.member(0);
            ShardLayout layout = cluster.layout();
            List<String> keys = IntStream.range(0, 8).mapToObj(i -> "bill-" + i).toList();
            String transaction = server.post(
                            "/api/v1/batch",
                            keys.stream()
                                    .map(key -> "{\"type\":\"put\",\"key\":\"" + key + "\",\"value\":\"paid\"}")
                                    .collect(Collectors.joining(",", "{\"operations\":[", "]}")))
                    .field("tx_id");
            Map<Integer, List<String>> byShard = keys.stream()
                    .collect(Collectors.groupingBy(
                            key -> layout.shardOf(TableName.DEFAULT, key.getBytes(StandardCharsets.UTF_8))));
            String key = byShard.get(1).get(0);
            String bundle = server.get("/api/v1/tx/" + transaction + "/receipt").body();
            String receipt = server.get("/api/v1/receipt/" + key).body();

            browser.open("http://127.0.0.1:" + server.port() + "/check");
            browser.choose(
                    "#key-file",
                    Files.write(
                            temp.resolve("keys"),
                            layout.firstKeys().stream().map(Object::toString).toList()));
            browser.choose("#receipt-file", Files.writeString(temp.resolve("receipt"), receipt));
            browser.awaitText("Verified: This value");
            browser.choose("#receipt-file", Files.writeString(temp.resolve("bundle"), bundle));
            browser.awaitText("Verified: All of this transaction");
            for (String each : keys) {
                browser.awaitText(each);
            }
            look(browser, "check-bundle");
            assertEquals(List.of(), browser.complaints());
        }
    }
}
