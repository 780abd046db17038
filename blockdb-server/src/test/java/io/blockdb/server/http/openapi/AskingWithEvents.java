package io.blockdb.server.http.openapi;

import static io.blockdb.testing.Workbooks.number;
import static io.blockdb.testing.Workbooks.row;
import static io.blockdb.testing.Workbooks.text;

import io.blockdb.testing.Workbooks;
import java.io.IOException;
import java.util.List;

/** Provokes the responses of the routes for events, files and many keys. */
record AskingWithEvents(Asking asking) {
    void everything() throws IOException {
        eventsAndFiles();
        manyKeys();
    }

    private void manyKeys() throws IOException {
        String one = "{\"batches\":[{\"operations\":[%s]}]}";
        asking.request("batches").expect(200);
        asking.request("batches")
                .body(one.formatted("{\"key\":\"step-1\",\"value\":\"\"}"))
                .expect(409);
        asking.request("batches")
                .body(one.formatted(
                        "{\"type\":\"delete\",\"table\":\"paid\",\"key\":\"none\"},{\"key\":\"a\",\"value\":\"\"}"))
                .expect(404);
        asking.request("lookup").expect(200);
        asking.request("lookup").with("table", "_credentials").expect(403);
        asking.request("lookup").with("at", 1_000_000).expect(404);
    }

    private void eventsAndFiles() throws IOException {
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

        String rows = row(text("currency"), text("n"))
                + row(text("EUR"), number("1", 0)).repeat(2)
                + row(text("USD"), number("1", 0)).replace("<row>", "<row hidden='1'>");
        byte[] workbook = Workbooks.of("", List.of(), "", rows);
        asking.request("createTable")
                .body("{\"name\":\"paid\",\"policy\":\"versioned\"}")
                .expect(201);
        Asking.Request paid = asking.request("importFile").with("table", "paid").with("key", "currency");
        paid.expect(400, workbook);
        paid.with("sheet", 2).expect(200, workbook);
        paid.with("dry_run", true).expect(200, workbook);
        asking.request("find")
                .with("table", "paid")
                .with("where", "")
                .with("sum", "n")
                .expect(200);
    }
}
