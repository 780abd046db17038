package io.blockdb.server.http.routes;

import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.SelfContainedPage;
import io.blockdb.server.http.StaticFile;
import io.javalin.http.Context;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;

/**
 * The page that checks evidence files and receipts. Everything is in one file, so that people can save it and use it
 * without a server. It is joined at the first request, so that a server starts sooner.
 */
final class CheckPage {
    private static final String PAGES = "/io/blockdb/server/http/";

    private static final List<String> STYLES = List.of(
            PAGES + "docs/base.css",
            PAGES + "console/frame.css",
            PAGES + "console/parts.css",
            SelfContainedPage.OWN + "report.css",
            PAGES + "check/check.css");

    private static final StaticFile FILE = build();

    private CheckPage() {}

    static void answer(Context ctx) {
        FILE.answer(ctx);
    }

    private static StaticFile build() {
        SelfContainedPage page = SelfContainedPage.of(PAGES + "check/check.html", STYLES, PAGES + "check/check.js");
        byte[] icon = StaticFile.text("docs/icon.svg").getBytes(StandardCharsets.UTF_8);
        String html = page.html()
                .replace("\"{hash}\"", "\"" + EvidencePage.current().hash() + "\"")
                .replace(
                        "\"{icon}\"",
                        "\"data:image/svg+xml;base64," + Base64.getEncoder().encodeToString(icon) + "\"");
        // frame-ancestors is valid only in a header.
        return StaticFile.of(
                html.getBytes(StandardCharsets.UTF_8), StaticFile.HTML, page.policy() + "; frame-ancestors 'none'");
    }
}
