package io.blockdb.server.http;

import java.io.IOException;

/** Provokes the responses of the routes for events and files. */
record AskingWithEvents(Asking asking) {
    void everything() throws IOException {
        asking.request("ingest").expect(200);
        asking.request("ingest").body("{\"id\":\"login-1\"}").expect(409);
        asking.request("ingest").with("refused", "refused").body("not JSON").expect(200);
        asking.request("importFile").expect(200);
        asking.request("importFile")
                .with("format", "csv")
                .with("key", "id")
                .with("dry_run", true)
                .body("id,text\n1,a\n2\n")
                .expect(200);
    }
}
