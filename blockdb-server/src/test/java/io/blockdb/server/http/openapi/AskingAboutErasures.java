package io.blockdb.server.http.openapi;

import java.io.IOException;

/** Asks for the answers of the routes that erase several revisions, and that list erasures. */
record AskingAboutErasures(Asking asking) {
    private static String allOf(String key) {
        return "{\"key\":\"" + key + "\",\"revisions\":\"all\",\"reason\":\"\"}";
    }

    void everything() throws IOException {
        asking.request("eraseRevisions").expect(200);
        asking.request("eraseRevisions").body(allOf("nowhere")).expect(404);
        asking.request("eraseRevisions").body(allOf("invoice-17")).expect(409);
        asking.request("erasures").expect(200);
        asking.request("erasures").with("limit", 1).expect(200);
    }
}
