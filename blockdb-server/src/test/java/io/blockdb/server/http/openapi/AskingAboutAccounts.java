package io.blockdb.server.http.openapi;

import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;

/** Provokes the responses of the routes for logins, principals and tokens, as an admin. */
record AskingAboutAccounts(Asking asking) {
    private Asking.Request ask(String id) {
        return asking.request(id);
    }

    void people(String ada) throws IOException {
        ask("loginMethods").expect(200);
        Answer login = ask("login").expect(200);
        ask("whoami").expect(200);
        ask("logout").header("Authorization: Bearer " + login.field("token")).expect(200);
        ask("logout").expect(409);
        ask("addPrincipal").expect(409);
        Answer added = ask("addPrincipal")
                .body("{\"name\":\"eve\",\"role\":\"reader\",\"table\":\"people\"}")
                .expect(201);
        ask("grant").with("id", ada).expect(200);
        ask("grant").with("id", ada).expect(200);
        ask("whoami").expect(200);
        ask("revoke").with("id", ada).with("table", "invoices").expect(200);
        ask("setPassword").with("id", ada).expect(200);
        ask("removePrincipal").with("id", added.field("id")).expect(200);
        ask("addPrincipal")
                .body("{\"name\":\"Ann\",\"subject\":\"17\",\"issuer\":\"https://login.example.org\"}")
                .expect(201);
        ask("addPrincipal")
                .body("{\"name\":\"Finance\",\"group\":\"finance\",\"issuer\":\"https://login.example.org\"}")
                .expect(201);
        ask("listPrincipals").expect(200);
    }

    void tokens() throws IOException {
        Answer made = ask("createToken").expect(201);
        ask("createToken").body("{\"principal\":\"none\"}").expect(404);
        ask("listTokens").expect(200);
        ask("revokeToken").with("token_id", made.field("token_id")).expect(200);
        ask("revokeToken").with("token_id", made.field("token_id")).expect(200);
    }
}
