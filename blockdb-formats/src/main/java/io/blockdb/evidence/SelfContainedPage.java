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
 * A page that is one file, so that it works without a server. Its policy allows exactly its own script and style, by
 * their hashes, and no connection. The file contains that policy.
 *
 * @param html the page
 * @param policy its Content-Security-Policy
 */
public record SelfContainedPage(String html, String policy) {
    /** Where the resources of this package are. */
    public static final String OWN = "/io/blockdb/evidence/";

    private static final String HEAD = "<!-- head -->";

    /** What stands before the path of any other module of the JavaScript client. */
    private static final String CLIENT = "blockdb/src/";

    /** The modules that a script may import by name. */
    private static final Map<String, String> NAMED = Map.of(
            "lit-html", OWN + "lit/lit-html.js",
            "blockdb/verifier", OWN + "client/verifier/index.js",
            "blockdb/report", OWN + "report.js");

    /** A list of imports or exports. A minified module has it at the end of a line. */
    private static final Pattern LIST =
            Pattern.compile("(?m)(?:^|(?<=[;}]))(import|export) ?\\{([^}]*)\\}(?: from \"([^\"]+)\")?;");

    private static final Pattern DECLARATION =
            Pattern.compile("(?m)^export ((?:async )?(?:function|class|const) (\\w+))");

    /** Joins resources, which are named by their absolute paths. The style and the script replace a comment "head". */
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
     * Appends a module after those that it imports. Each becomes a function that returns its exports.
     *
     * @return the name of the constant with its exports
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

    /** The resource that the module at a path imports. */
    private static String resolve(String path, String from) {
        return from.startsWith(CLIENT)
                ? OWN + "client/" + from.substring(CLIENT.length())
                : NAMED.getOrDefault(from, URI.create(path).resolve(from).getPath());
    }

    /** A checkout on Windows may have other line ends, which a browser does not hash. */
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
