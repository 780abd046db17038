package io.blockdb.server.http.routes;

import io.blockdb.evidence.EvidenceWriter;
import io.blockdb.evidence.Selection;
import io.blockdb.evidence.Sight;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.WebFile;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.ledgers.EvidenceFiles;
import io.blockdb.server.ledgers.Target;
import io.blockdb.server.net.Shown;
import io.blockdb.service.At;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Serves evidence files.
 *
 * <p>Threading: any thread.
 */
record EvidenceResource(Reading reading, EvidenceFiles files) {
    List<Route> routes() {
        return List.of(new Route(HandlerType.GET, "/api/v1/evidence", Access.READ, List.of("text/html"), this::file));
    }

    private static Selection selection(Context ctx) {
        String key = ctx.queryParam("key");
        String prefix = ctx.queryParam("prefix");
        if (key != null && prefix != null) {
            throw Problem.invalid("key cannot be combined with prefix");
        }
        ByteText encoding = Asked.encoding(ctx);
        byte[] bytes =
                key != null ? encoding.decode("key", key) : encoding.decode("prefix", prefix == null ? "" : prefix);
        return new Selection(Asked.table(ctx), key != null, bytes);
    }

    private void file(Context ctx) throws IOException {
        Selection selection = selection(ctx);
        Target all = new Target(Asked.guard(ctx), 0, true);
        reading.at(ctx, all, At.NOW, now -> {
            // Somebody without rights must not learn which tables exist.
            Sight unused = EvidenceFiles.sight(all.guard().now(), selection);
            if (now.tables(false).stream()
                    .noneMatch(table -> table.info().name().equals(selection.table()))) {
                throw new Problem(
                        Problem.Kind.NOT_FOUND,
                        "there is no table '" + Shown.text(selection.table().toString()) + "'");
            }
            RequestMemory.of(ctx).countValue(EvidenceWriter.BYTES_MAX);
            Replies.bytes(ctx, WebFile.HTML, files.make(all.guard(), selection));
            ctx.header("Content-Disposition", "attachment; filename=\"evidence.html\"");
        });
    }
}
