package io.blockdb.server.http.routes;

import io.blockdb.evidence.EvidenceRights;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.evidence.EvidenceWriter;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.StaticFile;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.proofs.EvidenceFiles;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.service.ReadPoint;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Serves evidence files.
 *
 * <p>Threading: any thread.
 */
record EvidenceResource(SnapshotRead reading, EvidenceFiles files) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/evidence", RouteAccess.READ, List.of("text/html"), this::file));
    }

    private static EvidenceSelection selection(Context ctx) {
        String key = ctx.queryParam("key");
        String prefix = ctx.queryParam("prefix");
        if (key != null && prefix != null) {
            throw HttpProblem.invalid("key cannot be combined with prefix");
        }
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        byte[] bytes =
                key != null ? encoding.decode("key", key) : encoding.decode("prefix", prefix == null ? "" : prefix);
        return new EvidenceSelection(HttpArguments.table(ctx), key != null, bytes);
    }

    private void file(Context ctx) throws IOException {
        EvidenceSelection selection = selection(ctx);
        boolean complete = !HttpArguments.flag(ctx, "without_completeness");
        LedgerTarget all = new LedgerTarget(HttpArguments.guard(ctx), 0, true);
        reading.at(ctx, all, ReadPoint.NOW, now -> {
            // Somebody without rights must not learn which tables exist.
            EvidenceRights unused = EvidenceFiles.visibility(all.guard().now(), selection);
            if (now.tables(false).stream()
                    .noneMatch(table -> table.info().name().equals(selection.table()))) {
                throw new HttpProblem(
                        HttpProblem.Kind.NOT_FOUND,
                        "there is no table '"
                                + InputSanitizer.text(selection.table().toString()) + "'");
            }
            RequestMemory.of(ctx).countValue(EvidenceWriter.BYTES_MAX);
            HttpReplies.bytes(ctx, StaticFile.HTML, files.make(all.guard(), selection, complete));
            ctx.header("Content-Disposition", "attachment; filename=\"evidence.html\"");
        });
    }
}
