package io.blockdb.server.http.routes;

import io.blockdb.evidence.EvidenceQuestion;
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
import io.blockdb.service.Task;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The routes that create evidence files: GET for the histories of selected keys, and POST for the result of a query.
 *
 * <p>Threading: thread-safe.
 */
record EvidenceResource(SnapshotRead reading, EvidenceFiles files) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/evidence", RouteAccess.READ, List.of("text/html"), this::file),
                new Route(HandlerType.POST, "/api/v1/evidence", RouteAccess.READ, List.of("text/html"), this::answer));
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

    private static EvidenceQuestion question(Context ctx, LedgerTarget all) throws IOException {
        EvidenceQuestion.Kind kind =
                FindResource.read("question", ctx.queryParam("question"), EvidenceQuestion.Kind::parse);
        boolean finds = kind == EvidenceQuestion.Kind.FIND;
        if (ctx.queryParam(finds ? "to" : "at") != null) {
            throw HttpProblem.invalid("the question find takes at, and the others take from and to");
        }
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        Map<String, String> parameters = new HashMap<>();
        for (String name : EvidenceQuestion.PARAMETERS.keySet()) {
            String text = ctx.queryParam(name);
            if (text != null) {
                parameters.put(
                        name,
                        EvidenceQuestion.KEY_FILTERS.contains(name)
                                ? Base64.getEncoder().encodeToString(encoding.decode(name, text))
                                : text);
            }
        }
        parameters.put("since_expired", HttpArguments.flag(ctx, "since_expired") ? "true" : "");
        return EvidenceQuestion.of(
                HttpArguments.table(ctx),
                kind,
                ctx.queryParam("from") == null ? null : SnapshotRead.point(ctx, "from", all, false),
                SnapshotRead.point(ctx, finds ? "at" : "to", all, false),
                parameters);
    }

    /**
     * Returns whether the client has requested version 4 of the evidence file format. That version is opt-in, because
     * clients up to release 0.4.0 check every file that they receive, and cannot read version 4.
     */
    private static boolean asksForVersion4(Context ctx) {
        String version = ctx.queryParam("version");
        if (version != null && !version.equals("4")) {
            throw HttpProblem.invalid("version: expected 4, found '" + InputSanitizer.text(version)
                    + "'. Leave it out for a file that release 0.4.0 can check");
        }
        return version != null;
    }

    private void answer(Context ctx) throws IOException {
        boolean complete = !HttpArguments.flag(ctx, "without_completeness");
        boolean withBreaks = asksForVersion4(ctx);
        LedgerTarget all = new LedgerTarget(HttpArguments.guard(ctx), 0, true);
        EvidenceQuestion question = question(ctx, all);
        send(ctx, all, question.wholeTable(), () -> files.answer(all.guard(), question, complete, withBreaks));
    }

    private void file(Context ctx) throws IOException {
        EvidenceSelection selection = selection(ctx);
        boolean complete = !HttpArguments.flag(ctx, "without_completeness");
        boolean withBreaks = asksForVersion4(ctx);
        LedgerTarget all = new LedgerTarget(HttpArguments.guard(ctx), 0, true);
        send(ctx, all, selection, () -> files.make(all.guard(), selection, complete, withBreaks));
    }

    private void send(Context ctx, LedgerTarget all, EvidenceSelection selection, Task<byte[]> file)
            throws IOException {
        reading.at(ctx, all, ReadPoint.NOW, now -> {
            // Check permissions first, so that an unauthorised caller cannot learn which tables exist.
            EvidenceRights unused = EvidenceFiles.visibility(all.guard().now(), selection);
            if (now.tables(false).stream()
                    .noneMatch(table -> table.info().name().equals(selection.table()))) {
                throw new HttpProblem(
                        HttpProblem.Kind.NOT_FOUND,
                        "there is no table '"
                                + InputSanitizer.text(selection.table().toString()) + "'");
            }
            RequestMemory.of(ctx).countValue(EvidenceWriter.BYTES_MAX);
            HttpReplies.bytes(ctx, StaticFile.HTML, file.run());
            ctx.header("Content-Disposition", "attachment; filename=\"evidence.html\"");
        });
    }
}
