package io.blockdb.server.http.console;

import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.testing.Await;
import io.blockdb.testing.Program;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A headless Chromium, controlled over its DevTools protocol. */
final class Browser implements AutoCloseable {
    /** A name that leads to this machine, but which the browser does not trust as it trusts localhost. */
    static final String PLAIN_NAME = "server.test";

    private static final Pattern LISTENING = Pattern.compile("DevTools listening on (ws://\\S+)");
    private static final int TIMEOUT_SECONDS = 30;

    private final Process process;
    private final WebSocket socket;
    private final AtomicInteger ids = new AtomicInteger();
    private final Map<Long, CompletableFuture<Map<String, @Nullable Object>>> waiting = new ConcurrentHashMap<>();
    private final List<String> complaints = new ArrayList<>();
    private final String session;

    /** Starts a browser. The test is skipped if there is none on the PATH. */
    Browser(Path directory) throws Exception {
        process = new ProcessBuilder(
                        Program.CHROMIUM.require(),
                        "--headless=new",
                        "--no-sandbox", // which root needs; the pages are this server's own
                        "--disable-gpu",
                        "--disable-dev-shm-usage",
                        "--disable-background-networking",
                        "--disable-component-update",
                        "--disable-default-apps",
                        "--disable-extensions",
                        "--disable-sync",
                        "--no-first-run",
                        "--no-proxy-server",
                        "--host-resolver-rules=MAP " + PLAIN_NAME + " 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                        "--lang=en",
                        "--remote-debugging-port=0",
                        "--user-data-dir=" + directory,
                        "about:blank")
                .redirectErrorStream(true)
                .start();
        socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(URI.create(address()), new Listener())
                .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        String target = String.valueOf(
                call(null, "Target.createTarget", Map.of("url", "about:blank")).get("targetId"));
        session = String.valueOf(call(null, "Target.attachToTarget", Map.of("targetId", target, "flatten", true))
                .get("sessionId"));
        for (String domain : List.of("Page", "Runtime", "Log", "DOM")) {
            call(domain + ".enable", Map.of());
        }
    }

    private String address() throws IOException {
        BufferedReader output = process.inputReader();
        StringBuilder said = new StringBuilder();
        for (String line; (line = output.readLine()) != null; said.append(line).append('\n')) {
            Matcher matcher = LISTENING.matcher(line);
            if (matcher.find()) {
                Thread reader = new Thread(() -> output.lines().forEach(rest -> {}), "browser-output");
                reader.setDaemon(true);
                reader.start();
                return matcher.group(1);
            }
        }
        throw new IOException("the browser ended: " + said);
    }

    /** Collects the parts of messages. */
    private final class Listener implements WebSocket.Listener {
        private final StringBuilder message = new StringBuilder();

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence data, boolean last) {
            message.append(data);
            if (last) {
                receive(JsonTree.object(JsonTree.parse(message.toString())));
                message.setLength(0);
            }
            from.request(1);
            return null;
        }
    }

    private void receive(Map<String, @Nullable Object> message) {
        Object id = message.get("id");
        if (id instanceof Long number) {
            CompletableFuture<Map<String, @Nullable Object>> answer = waiting.remove(number);
            if (message.get("error") != null) {
                answer.completeExceptionally(new IOException(JsonTree.text(message)));
            } else {
                answer.complete(JsonTree.object(message.get("result")));
            }
        } else if (List.of("Log.entryAdded", "Runtime.exceptionThrown").contains(message.get("method"))) {
            synchronized (complaints) {
                complaints.add(JsonTree.text(message.get("params")));
            }
        }
    }

    private Map<String, @Nullable Object> call(String method, Map<String, Object> parameters) throws Exception {
        return call(session, method, parameters);
    }

    private Map<String, @Nullable Object> call(@Nullable String of, String method, Map<String, Object> parameters)
            throws Exception {
        long id = ids.incrementAndGet();
        CompletableFuture<Map<String, @Nullable Object>> answer = new CompletableFuture<>();
        waiting.put(id, answer);
        Map<String, Object> message = new HashMap<>(Map.of("id", id, "method", method, "params", parameters));
        if (of != null) {
            message.put("sessionId", of);
        }
        socket.sendText(JsonTree.text(message), true).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return answer.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Errors that the browser has reported, such as violations of a policy. */
    List<String> complaints() {
        synchronized (complaints) {
            return List.copyOf(complaints);
        }
    }

    void open(String url) throws Exception {
        call("Page.navigate", Map.of("url", url));
        await("document.readyState === 'complete'");
    }

    /** The value of an expression in the page. A promise is awaited. */
    @Nullable
    Object evaluate(String expression) throws Exception {
        Map<String, @Nullable Object> answer =
                call("Runtime.evaluate", Map.of("expression", expression, "awaitPromise", true, "returnByValue", true));
        if (answer.get("exceptionDetails") != null) {
            throw new IOException(expression + ": " + JsonTree.text(answer.get("exceptionDetails")));
        }
        return JsonTree.object(answer.get("result")).get("value");
    }

    /** Waits until an expression is true. */
    void await(String expression) throws Exception {
        try {
            Await.await(
                    expression, Duration.ofSeconds(TIMEOUT_SECONDS), () -> Boolean.TRUE.equals(evaluate(expression)));
        } catch (AssertionError e) {
            throw new AssertionError(
                    e.getMessage() + "\n" + evaluate("document.body.innerText") + "\n" + complaints(), e);
        }
    }

    /** Waits until the page shows a text. */
    void awaitText(String text) throws Exception {
        await("document.body.innerText.includes(" + JsonTree.text(text) + ")");
    }

    /** Chooses files in the field that a selector finds. */
    void choose(String selector, Path... files) throws Exception {
        Map<String, @Nullable Object> root =
                JsonTree.object(call("DOM.getDocument", Map.of()).get("root"));
        Object node = Objects.requireNonNull(call(
                        "DOM.querySelector",
                        Map.of("nodeId", Objects.requireNonNull(root.get("nodeId")), "selector", selector))
                .get("nodeId"));
        List<String> names = List.of(files).stream().map(Path::toString).toList();
        call("DOM.setFileInputFiles", Map.of("nodeId", node, "files", names));
    }

    /** Presses a key of the keyboard: Tab or Enter. */
    void press(String key) throws Exception {
        boolean enter = key.equals("Enter");
        Map<String, Object> event =
                new HashMap<>(Map.of("key", key, "code", key, "windowsVirtualKeyCode", enter ? 13 : 9));
        event.put("text", enter ? "\r" : "");
        for (String type : List.of("keyDown", "keyUp")) {
            event.put("type", type);
            call("Input.dispatchKeyEvent", event);
        }
    }

    /** Shows pages as a screen of this width does. */
    void resize(int width, int height, boolean dark) throws Exception {
        call(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
        call(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light"))));
    }

    /** Saves a picture of the whole page. */
    void picture(Path file) throws Exception {
        Object data = call("Page.captureScreenshot", Map.of("captureBeyondViewport", true))
                .get("data");
        Files.write(file, Base64.getDecoder().decode(String.valueOf(data)));
    }

    @Override
    public void close() {
        socket.abort();
        List<ProcessHandle> children = process.descendants().toList();
        process.destroy();
        Process unused =
                process.onExit().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        // They may outlive the browser, and write to its directory while the test deletes it.
        children.forEach(ProcessHandle::destroyForcibly);
    }
}
