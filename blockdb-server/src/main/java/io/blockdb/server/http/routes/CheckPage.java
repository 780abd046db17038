package io.blockdb.server.http.routes;

import io.blockdb.server.http.WebFile;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Builds the page that checks receipts. Everything is in one file, so that people can save it and use it without a
 * server. Its policy allows exactly its own script and style, by their hashes, and no connection at all. The file
 * contains that policy too, so it also holds for a saved copy.
 */
final class CheckPage {
    private static final List<String> STYLES = List.of("docs/base.css", "docs/proof.css", "docs/check.css");

    /** In an order in which each script uses only those before it. */
    private static final List<String> SCRIPTS = List.of(
            "docs/element.js",
            "console/client/verifier/refused.js",
            "console/client/verifier/bytes.js",
            "console/client/verifier/json.js",
            "console/client/verifier/tree.js",
            "console/client/verifier/checkpoint.js",
            "console/client/verifier/receipt.js",
            "console/client/verifier/bundle.js",
            "console/client/verifier/saved.js",
            "docs/proof.js",
            "docs/check.js");

    /** What connects modules. The parts of one script need no connection. */
    private static final Pattern CONNECTIONS = Pattern.compile("(?m)^(import [^;]*;\n|export )");

    private static final String HEAD = "<!-- head -->";

    private CheckPage() {}

    static WebFile build() {
        String style = joined(STYLES);
        String script = CONNECTIONS.matcher(joined(SCRIPTS)).replaceAll("");
        // frame-ancestors is valid only in a header.
        String policy = "default-src 'none'; script-src " + hash(script) + "; style-src " + hash(style)
                + "; img-src data:; base-uri 'none'; form-action 'none'";
        byte[] icon = WebFile.text("docs/icon.svg").getBytes(StandardCharsets.UTF_8);
        String head = "<meta http-equiv=\"Content-Security-Policy\" content=\"" + policy + "\" />\n"
                + "    <link rel=\"icon\" href=\"data:image/svg+xml;base64,"
                + Base64.getEncoder().encodeToString(icon) + "\" />\n"
                + "    <style>" + style + "</style>\n"
                + "    <script type=\"module\">" + script + "</script>";
        String page = WebFile.text("docs/check.html").replace(HEAD, head);
        return WebFile.of(page.getBytes(StandardCharsets.UTF_8), WebFile.HTML, policy + "; frame-ancestors 'none'");
    }

    private static String joined(List<String> names) {
        return String.join("\n", names.stream().map(WebFile::text).toList());
    }

    private static String hash(String text) {
        return "'sha256-" + Base64.getEncoder().encodeToString(WebFile.sha256(text.getBytes(StandardCharsets.UTF_8)))
                + "'";
    }
}
