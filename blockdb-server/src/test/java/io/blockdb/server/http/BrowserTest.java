package io.blockdb.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.proof.ShardLayout;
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
class BrowserTest {
    private static final Path SAMPLE =
            Path.of("../docs/verify-by-hand").toAbsolutePath().normalize();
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
            browser.awaitText("Proved: This value is in the ledger, unchanged.");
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
                browser.awaitText("Proved:");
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
            browser.awaitText("Proved:");
            browser.evaluate("document.getElementById('key').focus()");
            browser.evaluate("document.getElementById('result').replaceChildren()");
            browser.press("Tab");
            browser.press("Tab");
            assertEquals("check", browser.evaluate("document.activeElement.id"));
            browser.press("Enter");
            browser.awaitText("Proved:");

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
            browser.awaitText("Proved:");
            assertEquals(List.of(), browser.complaints());
        }
    }

    @Test
    void theLedgerIsShown() throws Exception {
        try (RunningServer server = new RunningServer(temp.resolve("db"));
                Browser browser = new Browser(temp.resolve("browser"))) {
            server.send("PUT", "/people/key/ada", "{\"value\": \"12 Long Street\"}");
            server.send("PUT", "/people/key/ada", "{\"value\": \"7 New Street\"}");
            server.post("/api/v1/put", "{\"key\": \"/wA=\", \"value\": \"3q2+7w==\", \"encoding\": \"base64\"}");
            for (int i = 0; i < 20; i++) {
                server.post("/api/v1/put", "{\"key\": \"invoice-" + i + "\", \"value\": \"paid\"}");
            }
            browser.open("http://127.0.0.1:" + server.port() + "/docs");
            browser.awaitText("Tables as paths");
            look(browser, "docs");
            browser.open("http://127.0.0.1:" + server.port() + "/ledger");
            browser.awaitText("Blocks, newest first");
            look(browser, "ledger");
            click(browser, "Older blocks");
            browser.awaitText("Newest blocks");
            click(browser, "4");
            browser.awaitText("Block 4");
            look(browser, "ledger-block");
            click(browser, "0xff00");
            browser.awaitText("binary data, shown in hex");
            browser.evaluate("document.getElementById('key').value = 'ada'");
            browser.evaluate("document.getElementById('table').value = 'people'");
            browser.evaluate("document.getElementById('search').requestSubmit()");
            browser.awaitText("12 Long Street");
            click(browser, "Show the proof");
            browser.awaitText("Proved: This value is in the ledger, unchanged.");
            look(browser, "ledger-key");
            browser.evaluate("location.hash = 'table=people&key=nobody'");
            browser.awaitText("Key 'nobody' not found");
        }
    }

    /** Lets the page get another answer than it asks for, as from a server that lies. */
    private static void misanswer(Browser browser, String asked, String answered) throws Exception {
        browser.evaluate("globalThis.honest ??= fetch; globalThis.fetch = (url, options) => honest(url.includes("
                + JsonTree.text(asked) + ") ? " + JsonTree.text(answered) + " : url, options); null");
    }

    @Test
    @Tag("full")
    void withShardsThePagesProveWhatWasAsked() throws Exception {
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

            browser.open("http://127.0.0.1:" + server.port() + "/ledger");
            browser.awaitText(layout.ledger(0).toString());
            click(browser, "1");
            browser.awaitText(layout.ledger(1).toString());
            look(browser, "ledger-shards");
            browser.evaluate("location.hash = 'key=" + key + "'");
            browser.awaitText("History, oldest first");
            click(browser, "Show the proof");
            browser.awaitText("Proved: ");
            browser.awaitText("blockdb/" + layout.ledger(1));
            misanswer(browser, "/receipt/", "/api/v1/receipt/" + byShard.get(1).get(1));
            click(browser, "Show the proof");
            browser.awaitText("Not valid: the server sent the receipt of another record");
            browser.evaluate("document.querySelector('.history a').click()");
            browser.awaitText("The block before");
            browser.awaitText(key);

            // The server shows another value than it can prove.
            String forged = server.get("/api/v1/history/" + key).body();
            browser.evaluate("globalThis.fetch = async (url, options) => url.includes('/history/') ? new Response("
                    + JsonTree.text(forged.replace("\"paid\"", "\"b3dlZA==\"")) + ") : honest(url, options);"
                    + "location.hash = 'key=" + key + "'");
            browser.awaitText("owed");
            click(browser, "Show the proof");
            browser.awaitText("Not valid: the receipt does not prove the value");

            browser.open("http://127.0.0.1:" + server.port() + "/check");
            browser.choose(
                    "#key-file",
                    Files.write(
                            temp.resolve("keys"),
                            layout.firstKeys().stream().map(Object::toString).toList()));
            browser.choose("#receipt-file", Files.writeString(temp.resolve("receipt"), receipt));
            browser.awaitText("Proved: This value");
            browser.choose("#receipt-file", Files.writeString(temp.resolve("bundle"), bundle));
            browser.awaitText("Proved: All of this transaction");
            for (String each : keys) {
                browser.awaitText(each);
            }
            look(browser, "check-bundle");
            assertEquals(List.of(), browser.complaints());
        }
    }

    /** Clicks the first link or button with a text. */
    private static void click(Browser browser, String text) throws Exception {
        browser.evaluate("[...document.querySelectorAll('a, button')].find(one => one.textContent === "
                + JsonTree.text(text) + ").click()");
    }

    @Test
    void peopleLogIn() throws Exception {
        Path directory = temp.resolve("db");
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            db.principals().add("ada", List.of(Grant.of(Role.READER)), "correct horse".toCharArray(), 1000, "");
        }
        try (RunningServer server = new RunningServer(
                        directory, Map.of("auth.enabled", "true", "auth.require_auth_for_reads", "true"));
                Browser browser = new Browser(temp.resolve("browser"))) {
            browser.open("http://127.0.0.1:" + server.port() + "/ledger");
            browser.await("document.activeElement.id === 'username'");
            look(browser, "ledger-login");
            login(browser, "wrong");
            browser.await("document.getElementById('refused').textContent !== ''");
            login(browser, "correct horse");
            browser.awaitText("this requires the role auditor");
            assertTrue(
                    String.valueOf(browser.evaluate("document.body.innerText")).contains("ada"));
            click(browser, "Log out");
            browser.await("document.activeElement.id === 'username'");
        }
    }

    private static void login(Browser browser, String password) throws Exception {
        browser.evaluate("document.getElementById('username').value = 'ada'");
        browser.evaluate("document.getElementById('password').value = " + JsonTree.text(password));
        browser.evaluate("document.getElementById('login').requestSubmit()");
    }
}
