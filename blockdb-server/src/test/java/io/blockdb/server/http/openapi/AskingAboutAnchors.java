package io.blockdb.server.http.openapi;

import static io.blockdb.testing.Await.await;

import io.blockdb.server.anchors.Hook;
import io.blockdb.server.http.fixtures.RunningServer;
import java.nio.file.Path;
import java.util.Map;

/** The part of {@link OpenApiAnswersTest} that needs an anchor. */
record AskingAboutAnchors(Asking asking) {
    void everything(Path directory) throws Exception {
        try (Hook hook = new Hook();
                RunningServer server = new RunningServer(directory, Map.of("anchors.webhook", hook.url()))) {
            await(
                    "the anchor",
                    () -> server.get("/api/v1/ledger/anchors").body().contains("webhook"));
            asking.of(server.port(), null);
            asking.request("anchors").expect(200);
            asking.request("health").expect(200);
        }
    }
}
