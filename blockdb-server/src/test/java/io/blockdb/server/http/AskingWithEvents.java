package io.blockdb.server.http;

import java.io.IOException;

/** Provokes the responses of the route for events. */
record AskingWithEvents(Asking asking) {
    void everything() throws IOException {
        asking.request("ingest").expect(200);
        asking.request("ingest").body("{\"id\":\"login-1\"}").expect(409);
        asking.request("ingest").with("refused", "refused").body("not JSON").expect(200);
    }
}
