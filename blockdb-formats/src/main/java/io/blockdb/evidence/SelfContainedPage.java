package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * An HTML page with its script and style inlined, so that it works as one file without a server. Its embedded
 * Content-Security-Policy allows only that script and style, by their hashes, and no network connections.
 *
 * @param html the complete page
 * @param policy the page's Content-Security-Policy
 */
public record SelfContainedPage(String html, String policy) {
    /** The class path directory of this package's resources. */
    public static final String OWN = "/io/blockdb/evidence/";

    private static final String HEAD = "<!-- head -->";

    /** The import prefix for modules of the JavaScript client that are not in {@link #NAMED}. */
    private static final String CLIENT = "blockdb/src/";

    /** Maps the bare module names that a script may import to their resource paths. */
    private static final Map<String, String> NAMED = Map.of(
            "lit-html", OWN + "lit/lit-html.js",
            "blockdb/verifier", OWN + "client/verifier/index.js",
            "blockdb/report", OWN + "report.js");

    /**
     * Matches an import or export statement with a list of names. It may also follow a semicolon or a brace, as at the
     * end of a minified module.
     */
    private static final Pattern LIST =
            Pattern.compile("(?m)(?:^|(?<=[;}]))(import|export) ?\\{([^}]*)\\}(?: from \"([^\"]+)\")?;");

    private static final Pattern DECLARATION =
            Pattern.compile("(?m)^export ((?:async )?(?:function|class|const) (\\w+))");

    /**
     * Builds a page from class path resources, given by their absolute paths. The template's HTML comment "head" is
     * replaced by the styles, and by the JavaScript module bundled with its imports.
     */
    public static SelfContainedPage of(String template, List<String> styles, String module) {
        String style = styles.stream().map(SelfContainedPage::text).collect(Collectors.joining("\n"));
        StringBuilder script = new StringBuilder("\n");
        String unused = join(module, new HashMap<>(), script);
        if (Pattern.compile("(?i)</script|<script|<!--").matcher(script).find()) {
            throw new IllegalStateException(module + " has markup that would end or extend its element");
        }
        String policy = "default-src 'none'; script-src " + hash(script.toString()) + "; style-src " + hash(style)
                + "; img-src data:; base-uri 'none'; form-action 'none'";
        String head = "<meta http-equiv=\"Content-Security-Policy\" content=\"" + policy + "\" />\n"
                + "    <style>" + style + "</style>\n"
                + "    <script type=\"module\">" + script + "</script>";
        return new SelfContainedPage(text(template).replace(HEAD, head), policy);
    }

    /**
     * Appends a JavaScript module to the script, after the modules that it imports. Each module becomes an immediately
     * invoked function that returns its exports.
     *
     * @return the name of the constant that holds the module's exports
     */
    private static String join(String path, Map<String, String> joined, StringBuilder script) {
        String known = joined.get(path);
        if (known != null) {
            return known;
        }
        List<String> exports = new ArrayList<>();
        String body = LIST.matcher(text(path)).replaceAll(list -> {
            String from = list.group(3);
            String source = from == null ? null : join(resolve(path, from), joined, script);
            if (list.group(1).equals("import")) {
                return Matcher.quoteReplacement(
                        "const {" + list.group(2).replace(" as ", ": ") + "} = " + source + ";");
            }
            for (String name : list.group(2).strip().split("\\s*,\\s*", 0)) {
                String[] both = name.split(" as ", -1);
                exports.add(both[both.length - 1] + ": " + (source == null ? "" : source + ".") + both[0]);
            }
            return "";
        });
        body = DECLARATION.matcher(body).replaceAll(declaration -> {
            exports.add(declaration.group(2));
            return "$1";
        });
        String name = "module" + joined.size();
        joined.put(path, name);
        script.append("const " + name + " = (() => {\n")
                .append(body.replaceAll("(?m)^//# sourceMappingURL=.*", ""))
                .append("\nreturn { " + String.join(", ", exports) + " };\n})();\n\n");
        return name;
    }

    /** Resolves the import specifier {@code from} in the module at {@code path} to a resource path. */
    private static String resolve(String path, String from) {
        return from.startsWith(CLIENT)
                ? OWN + "client/" + from.substring(CLIENT.length())
                : NAMED.getOrDefault(from, URI.create(path).resolve(from).getPath());
    }

    /**
     * Reads a resource, and normalises its line ends to LF. A Windows checkout may have CRLF. A browser converts that
     * to LF before it hashes the script and style, so the hashes in the Content-Security-Policy would not match.
     */
    private static String text(String path) {
        try (InputStream in = SelfContainedPage.class.getResourceAsStream(path)) {
            if (in == null) {
                throw new IllegalStateException(
                        "the package lacks " + path + ", which Maven copies with the resources");
            }
            return new String(in.readAllBytes(), UTF_8).replace("\r\n", "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String hash(String text) {
        return "'sha256-"
                + Base64.getEncoder().encodeToString(EvidenceLineBuffer.sha256().digest(text.getBytes(UTF_8))) + "'";
    }
}
