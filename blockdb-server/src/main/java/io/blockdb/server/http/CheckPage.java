package io.blockdb.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.SelfContainedPage;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The web page that checks evidence files and receipts in the browser. It is a single HTML file that makes no network
 * request. The server's {@code /check} and the distribution's {@code check.html} have identical bytes. The page is
 * assembled on first use, to shorten server startup.
 *
 * <p>Threading: thread-safe.
 */
public final class CheckPage {
    private static final String PAGES = "/io/blockdb/server/http/";

    private static final SelfContainedPage TEMPLATE = SelfContainedPage.of(
            PAGES + "check/check.html",
            List.of(
                    PAGES + "docs/base.css",
                    PAGES + "console/frame.css",
                    PAGES + "console/parts.css",
                    SelfContainedPage.OWN + "report.css",
                    PAGES + "check/check.css"),
            PAGES + "check/check.js");

    /**
     * The page and its Content-Security-Policy header. The header adds {@code frame-ancestors}, which browsers ignore
     * in a {@code meta} element.
     */
    private static final StaticFile FILE =
            StaticFile.of(html(), StaticFile.HTML, TEMPLATE.policy() + "; frame-ancestors 'none'");

    private CheckPage() {}

    /** Writes the page to the path in the first argument. The build calls this to create the distribution's copy. */
    public static void main(String[] arguments) throws IOException {
        Files.write(Path.of(arguments[0]), html());
    }

    public static void answer(Context ctx) {
        FILE.answer(ctx);
    }

    private static byte[] html() {
        String pages = EvidencePage.known().stream().map(Hash::toString).collect(Collectors.joining(" "));
        String icon = Base64.getEncoder()
                .encodeToString(StaticFile.text("docs/icon.svg").getBytes(UTF_8));
        return TEMPLATE.html()
                .replace("\"{pages}\"", "\"" + pages + "\"")
                .replace("\"{icon}\"", "\"data:image/svg+xml;base64," + icon + "\"")
                .getBytes(UTF_8);
    }
}
