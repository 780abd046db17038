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
 * The page that checks evidence files and receipts. It is one file that makes no request. The server's /check and the
 * distribution's check.html have the same bytes. It is joined at the first request, so that a server starts sooner.
 *
 * <p>Threading: any thread.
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

    /** The directive frame-ancestors is valid only in a header. */
    private static final StaticFile FILE =
            StaticFile.of(html(), StaticFile.HTML, TEMPLATE.policy() + "; frame-ancestors 'none'");

    private CheckPage() {}

    /** The build calls this with the path of the file to write. */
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
