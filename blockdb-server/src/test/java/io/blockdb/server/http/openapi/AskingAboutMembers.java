package io.blockdb.server.http.openapi;

import io.blockdb.server.http.fixtures.TrialServer;
import java.io.IOException;

/** Provokes the responses of the routes that change the members of a cluster. */
record AskingAboutMembers(Asking asking) {
    void everything(TrialServer server) throws IOException {
        asking.request("membership").expect(200);
        asking.request("clusterAdd").expect(409);
        asking.request("clusterRemove").expect(409);
        asking.request("clusterTransferLeadership").expect(409);
        server.changeMembers(true);
        asking.request("clusterAdd").expect(200);
        asking.request("clusterRemove").expect(200);
        asking.request("clusterTransferLeadership").expect(200);
        asking.request("erase").expect(200);
        asking.request("eraseRevisions").expect(200);
        asking.request("clusterHealth").expect(200);
        server.changeMembers(false);
    }
}
