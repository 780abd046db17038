package io.blockdb.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the pages are complete, use only files of this server, and comply with their security policies. */
@Tag("gate")
class DocsTest {
    private static final Pattern LINK = Pattern.compile("(?:href|src)=\"((?!data:)[^\"#][^\"]*)\"");
    private static final Pattern IMPORT = Pattern.compile("(?:from |=> import\\()\"([^\" ]+)\"[;)]");

    @TempDir
    private Path directory;

    private RunningServer server;

    @BeforeEach
    void start() throws IOException {
        server = new RunningServer(directory.resolve("db"));
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    /** The pages, and all files that they name, by their paths. */
    private Map<String, Answer> files() throws IOException {
        Map<String, Answer> met = new TreeMap<>();
        Deque<URI> waiting = new ArrayDeque<>(List.of(URI.create("/docs"), URI.create("/ledger")));
        while (!waiting.isEmpty()) {
            URI address = waiting.remove();
            String path = address.toString();
            if (met.containsKey(path) || path.endsWith(".json")) {
                continue;
            }
            Answer answer = server.get(path, "Accept: text/html, */*");
            assertEquals(200, answer.status(), path);
            met.put(path, answer);
            Matcher matcher = (path.endsWith(".js") ? IMPORT : LINK).matcher(answer.body());
            while (!path.equals("/check") && matcher.find()) {
                URI resolved = address.resolve(matcher.group(1));
                assertEquals(null, resolved.getAuthority(), () -> address + " loads " + resolved);
                waiting.add(resolved);
            }
        }
        return met;
    }

    @Test
    @Tag("smoke")
    void pagesLoadOnlyFilesOfThisServerAndObeyTheirPolicy() throws IOException {
        Map<String, Answer> files = files();
        assertTrue(
                files.keySet()
                        .containsAll(Set.of(
                                "/console",
                                "/check",
                                "/docs/answer.js",
                                "/console/parts.css",
                                "/console/client/find/search.js",
                                "/console/client/verifier/tree.js",
                                "/console/lit/lit-html.js")),
                files.keySet()::toString);
        files.forEach((path, answer) -> {
            assertTrue(answer.header("Content-Security-Policy").startsWith("default-src 'none'; script-src '"));
            assertFalse(answer.header("Content-Security-Policy").contains("unsafe"), answer::toString);
            assertEquals("nosniff", answer.header("X-Content-Type-Options"));
            String text = answer.body();
            if (path.endsWith(".css")) {
                assertFalse(text.contains("url("), path + " loads something");
            } else if (path.endsWith(".js") && !path.startsWith("/console/lit/")) {
                for (String forbidden : List.of("innerHTML", "outerHTML", "insertAdjacentHTML", "unsafe-", "eval(")) {
                    assertFalse(text.contains(forbidden), path + " has " + forbidden);
                }
                assertFalse(hasAttributes(text), path + ": style or handlers in a template");
            } else if (Set.of("/console", "/docs", "/ledger").contains(path)) {
                assertFalse(
                        Pattern.compile("<script(?![^>]*\\ssrc=)").matcher(text).find(), path + ": a script");
                assertFalse(text.contains("<style") || hasAttributes(text), path + ": style or handlers within");
            }
        });
    }

    /** Whether elements have attributes that the policy forbids. */
    private static boolean hasAttributes(String page) {
        return Pattern.compile("<[^>]*\\s(?:style|on[a-z]+)=").matcher(page).find();
    }

    /** The page is one file, and its policy names exactly the script and the style in it. */
    @Test
    void theCheckIsASingleFile() throws Exception {
        Answer answer = server.get("/check");
        String page = answer.body();
        String policy = answer.header("Content-Security-Policy");
        assertTrue(policy.startsWith("default-src 'none'; script-src 'sha256-"), policy);
        assertFalse(policy.contains("connect-src") || policy.contains("'self'"), policy);
        assertTrue(page.contains("content=\"" + policy.replace("; frame-ancestors 'none'", "") + "\""), policy);
        for (String tag : List.of("style", "script")) {
            Matcher part = Pattern.compile("<" + tag + "(?: type=\"module\")?>(.*?)</" + tag + ">", Pattern.DOTALL)
                    .matcher(page);
            assertTrue(part.find(), tag);
            byte[] hash =
                    MessageDigest.getInstance("SHA-256").digest(part.group(1).getBytes(StandardCharsets.UTF_8));
            assertTrue(
                    policy.contains(tag + "-src 'sha256-" + Base64.getEncoder().encodeToString(hash) + "'"), policy);
            assertFalse(part.find(), "a second " + tag);
        }
        assertFalse(Pattern.compile("(?m)^(import|export) ").matcher(page).find());
        assertFalse(hasAttributes(page));
    }

    @Test
    void scriptsFindTheElementsThatTheyLookFor() throws IOException {
        Map<String, String> looking = Map.of(
                "/docs", server.get("/docs/docs.js").body(),
                "/check", server.get("/check").body());
        for (Map.Entry<String, String> one : looking.entrySet()) {
            String page = server.get(one.getKey()).body();
            Matcher matcher = Pattern.compile("\\b(?:getElementById|part)\\(\"([^\"]+)\"\\)")
                    .matcher(one.getValue());
            int looked = 0;
            while (matcher.find()) {
                assertTrue(page.contains("id=\"" + matcher.group(1) + "\""), one.getKey() + " " + matcher.group(1));
                looked++;
            }
            assertTrue(looked > 5, one.getKey());
        }
    }

    @Test
    void unchangedFilesAreNotSentAgain() throws IOException {
        Answer first = server.get("/openapi.json");
        assertEquals("no-cache", first.header("Cache-Control"));
        Answer again = server.get("/openapi.json", "If-None-Match: " + first.header("ETag"));
        assertEquals(304, again.status());
        assertEquals("", again.body());
        Answer head = server.send("HEAD", "/docs", null);
        assertEquals(200, head.status());
        assertEquals("text/html;charset=utf-8", head.header("Content-Type").replace(" ", ""));
        assertTrue(head.header("Content-Security-Policy").contains("frame-ancestors 'none'"));
    }

    @Test
    void extraSlashIsRedirected() throws IOException {
        Answer docs = server.get("/docs/");
        assertEquals(308, docs.status(), docs::toString);
        assertEquals("../docs", docs.header("Location"));
        assertEquals("../scan?limit=1", server.get("/api/v1/scan/?limit=1").header("Location"));
        assertEquals(404, server.get("/nowhere/").status());
        assertEquals(404, server.get("//").status());
        assertEquals(404, server.post("/api/v1/put/", "{}").status());
    }

    @Test
    void theRootLeadsOn() throws IOException {
        Answer links = server.get("/");
        assertEquals("docs", links.field("docs"));
        assertTrue(links.header("Vary").contains("Accept"), links::toString);
        Answer browser = server.get("/", "Accept: text/html,application/xhtml+xml,*/*;q=0.8");
        assertEquals(303, browser.status(), browser::toString);
        Answer console = server.get("/" + browser.header("Location"));
        assertEquals(StaticFile.text("console/index.html"), console.body());
        assertEquals(StaticFile.POLICY, console.header("Content-Security-Policy"));
    }

    @Test
    void theConsoleServesOnlyItsOwnFiles() throws IOException {
        for (String name : List.of("client/index.js", "client/verifier/state.js", "lit/lit-html.js")) {
            Answer answer = server.get("/console/" + name);
            assertEquals(StaticFile.text("console/" + name), answer.body());
            assertTrue(answer.header("Content-Type").startsWith("text/javascript"), answer::toString);
        }
        for (String name : List.of(
                "client",
                "client/",
                "client/node.js",
                "client/types.ts",
                "client//index.js",
                "../docs/docs.js",
                "%2e%2e/docs/docs.js",
                "..%2fopenapi.json",
                "..%5cdocs%5cdocs.js",
                "../WebFile.class")) {
            Answer answer = server.get("/console/" + name);
            assertTrue(answer.status() == 404 || answer.status() == 400, () -> name + ": " + answer);
        }
        assertEquals(404, server.get("/docs/bytes.js").status());
    }
}
