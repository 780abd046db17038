package io.blockdb.server.http.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceRights;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.evidence.EvidenceWriter;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.VerifierKey;
import io.blockdb.server.http.StaticFile;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.service.Recording;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a real browser shows of an evidence file: by itself, and on the page /check. */
@Tag("full")
@Timeout(120)
class EvidenceBrowserTest {
    private static final TableName TABLE = TableName.of("pay");
    private static final Recording UNBROKEN = new Recording(Recording.Source.DIRECT, 0, 0, List.of());
    private static final String MARKUP = "</script><!--<img src=x onerror=alert(1)>";

    @TempDir
    private Path temp;

    private int files;

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private Path saved(String text) throws Exception {
        return Files.writeString(temp.resolve(files++ + ".html"), text);
    }

    /** The file of the table, in a page that is changed before it is sealed. */
    private static String file(BlockDb db, String addedToPage) throws Exception {
        byte[] empty = EvidencePage.current().around(List.of());
        Hash page = Hash.of(StaticFile.sha256(bytes(new String(empty, StandardCharsets.UTF_8) + addedToPage)));
        EvidenceSelection all = new EvidenceSelection(TABLE, false, new byte[0]);
        byte[] part = new EvidenceWriter(
                        () -> db, EvidenceWriter.Cosigners.NONE, all, EvidenceRights.EVERYTHING, 1 << 20)
                .write(db::checkpoint, List.of(), page, db.snapshot().timeMicros(), true, UNBROKEN, true);
        return new String(EvidencePage.current().around(List.of(part)), StandardCharsets.UTF_8) + addedToPage;
    }

    /** The owner of the key takes a value out, and seals the data again. */
    private static String withoutValue(BlockDb db, String file, String escaped) throws Exception {
        String data = EvidencePage.open(bytes(file)).data();
        String lines = data.substring(0, data.indexOf("{\"seal\""))
                .replaceFirst(Pattern.quote('"' + escaped + "\",\"salt\":") + "\"[^\"]*\"", "null,\"salt\":null");
        Checkpoint head = EvidenceChecker.checkWithOwnKeys(data)
                .parts()
                .get(0)
                .beginning()
                .head();
        String seal = db.seal(head, Hash.of(StaticFile.sha256(bytes(lines)))).note();
        return file.replace(
                data, lines + "{\"seal\":\"" + seal.replace("\n", "\\n").replace("—", "\\u2014") + "\"}\n");
    }

    private static void shows(Browser browser, String tone, String... texts) throws Exception {
        for (String text : texts) {
            browser.awaitText(text);
        }
        assertEquals("outcome " + tone, browser.evaluate("document.querySelector('.outcome').className"));
    }

    @Test
    void theReportShowsWhatWasChecked() throws Exception {
        String unproved;
        String proved;
        String ofAnotherRelease;
        String withholding;
        VerifierKey key;
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults())) {
            db.createTable(TABLE, TablePolicy.VERSIONED, true);
            db.put(TABLE, bytes("a"), bytes("{\"amount\":9007199254740992,\"to\":\"Ada\"}"));
            db.put(TABLE, bytes("a"), bytes("{\"amount\":9007199254740993,\"to\":\"Ada\"}"));
            db.put(TABLE, bytes("b" + MARKUP), bytes("pay \u202e021"));
            db.put(TABLE, bytes("c"), new byte[] {-1, 0});
            db.put(TABLE, bytes("d"), bytes("{\"twice\":1,\"twice\":2}"));
            db.put(TABLE, bytes("e"), bytes("a secret"));
            db.erase(TABLE, bytes("e"), db.snapshot().newestSequence(TABLE, bytes("e")), "she asked", "eve");
            unproved = file(db, "");
            db.provedTables().set(TABLE, true, "");
            proved = file(db, "");
            ofAnotherRelease = file(db, "<p>newer</p>");
            withholding = withoutValue(db, proved, "{\\\"amount\\\":9007199254740993,\\\"to\\\":\\\"Ada\\\"}");
            key = db.keys().get(0).key();
        }
        String change = "9007199254740992 → 9007199254740993";
        String second = proved.substring(proved.indexOf("<script id="), proved.lastIndexOf("</script>")) + "</script>";
        try (RunningServer server = new RunningServer(temp.resolve("db"));
                Browser browser = new Browser(temp.resolve("browser"))) {
            browser.open(saved(proved).toUri().toString());
            shows(
                    browser,
                    "valid",
                    "every write up to block",
                    "can lie about its own check",
                    Evidence.fingerprint(key));
            shows(browser, "valid", change, "b" + MARKUP, "pay U+202E021", "ff 00", "{\"twice\":1,\"twice\":2}");
            shows(browser, "valid", "Value erased by eve", "she asked");
            shows(browser, "valid", "9,007,199,254,740,993 in only 1 of 5 records", "Unchanged records");
            assertEquals(0L, browser.evaluate("document.images.length"));
            assertEquals(List.of(), browser.complaints());
            browser.open(saved(withholding).toUri().toString());
            shows(
                    browser,
                    "doubtful",
                    "1 value withheld without an erasure",
                    "Incomplete: 1 value withheld",
                    "proves no erasure of it");
            assertEquals(
                    "withheld,erased",
                    browser.evaluate("[...document.querySelectorAll('.state')].map((one) => one.textContent).join()"));
            browser.open(saved(unproved).toUri().toString());
            shows(browser, "partly", "Signed: pay", "the server has chosen the records");
            for (String changed : List.of(
                    proved.replace("740993", "740994"),
                    unproved.replaceFirst("(?m)^\\{\"record\":\"c\".*\n", ""),
                    proved.replace("<main>", second + "<main>"))) {
                browser.open(saved(changed).toUri().toString());
                shows(browser, "invalid", "Not valid: ");
                assertEquals(0L, browser.evaluate("document.querySelectorAll('.record').length"));
            }
            String script = proved.replace("<script type=\"module\">", "<script type=\"module\">window.ran = true;");
            browser.open(saved(script).toUri().toString());
            shows(browser, "invalid", "This file is not checked");

            browser.open("http://127.0.0.1:" + server.port() + "/check");
            browser.choose("#key-file", saved(key.toString()));
            browser.choose("#receipt-file", saved(proved));
            shows(browser, "valid", "give a checkpoint of block", change);
            browser.choose("#receipt-file", saved(script.replace("<main>", "<main>All is paid")));
            shows(browser, "invalid", "the file was changed after it was made", change);
            assertFalse(
                    (Boolean) browser.evaluate("'ran' in window || document.body.innerText.includes('All is paid')"));
            browser.choose("#receipt-file", saved(ofAnotherRelease));
            shows(browser, "doubtful", "own page is unknown.", change);
            browser.choose("#receipt-file", saved(proved.replace("<main>", second + "<main>")));
            shows(browser, "invalid", "two data blocks");
        }
    }
}
