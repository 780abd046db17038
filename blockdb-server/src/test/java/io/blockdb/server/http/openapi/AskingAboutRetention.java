package io.blockdb.server.http.openapi;

import java.io.IOException;
import java.util.List;

/** The requests of {@link OpenApiAnswersTest} about altered tables, retention rules and holds. */
record AskingAboutRetention(Asking asking) {
    void everything() throws IOException {
        asking.request("createTable")
                .body("{\"name\":\"kept\",\"erasable\":true,\"keep\":\"10y\",\"erase_after\":\"11y\"}")
                .expect(201);
        asking.request("createTable")
                .body("{\"name\":\"kept\",\"erasable\":true,\"erase_after\":\"10y\"}")
                .expect(200);
        for (String id : List.of("alterTable", "alterTableByPost")) {
            asking.request(id).expect(200);
            asking.request(id).with("name", "nowhere").expect(404);
            asking.request(id).with("name", "kept").body("{\"keep\":\"9y\"}").expect(409);
        }
        asking.request("countDue").expect(200);
        asking.request("countDue").with("erase_after", "6m").expect(400);
        asking.request("resumeErasure").expect(200);
        asking.request("listTables").expect(200);
        asking.request("placeHold").expect(201);
        asking.request("placeHold").expect(200);
        String other = "\"table\":\"kept\",\"prefix\":\"/w==\",\"encoding\":\"base64\",\"reason\":\"r\"}";
        asking.request("placeHold").body("{\"name\":\"case-17\"," + other).expect(409);
        asking.request("placeHold").body("{\"name\":\"binary\"," + other).expect(201);
        asking.request("listHolds").expect(200);
        asking.request("releaseHold").expect(200);
        asking.request("releaseHold").expect(404);
    }
}
