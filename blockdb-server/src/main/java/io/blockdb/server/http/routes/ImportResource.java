package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.rows.DataFormat;
import io.blockdb.rows.FileOptions;
import io.blockdb.rows.TypeOptions;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Body;
import io.blockdb.server.http.EventBody;
import io.blockdb.server.http.Problems;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.Names;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.ledgers.Reports;
import io.blockdb.server.net.Shown;
import io.blockdb.service.Deadline;
import io.blockdb.service.MemoryBudget;
import io.blockdb.text.Counts;
import io.blockdb.text.Sizes;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Imports a file as the command line does. The whole file is rehearsed first, so one that is refused changes nothing.
 *
 * <p>Threading: any thread.
 *
 * @param timeout how long the rehearsal may take
 */
record ImportResource(Reports reports, ServerConfig.Limits limits, Duration timeout, MemoryBudget memory) {
    private static final int FILE_BYTES_MAX = 8 << 20;
    private static final int NAME_LENGTH_MAX = 255;

    /** Each field of a key can be as long as a row. */
    private static final int KEY_FIELDS_MAX = 16;

    /** The rows of a footer are held back until the file ends. */
    private static final int FOOTER_ROWS_MAX = 100;

    /** The buffers, a batch and the remembered keys take as much memory as a body of this length. */
    private static final int WORK_AS_BODY = 6 << 20;

    /** A web page cannot send any of these without asking the server first. */
    private static final Set<String> TYPES = Set.of(
            "application/octet-stream",
            "application/json",
            "application/x-ndjson",
            "text/csv",
            "text/tab-separated-values");

    List<Route> routes() {
        Handler reading = Body.ofAnyType(
                bytesMax(), limits.bodyTimeout(), () -> Problem.invalid("the body arrived too slowly"), this::run);
        return List.of(new Route(HandlerType.POST, "/api/v1/import", Access.WRITE, ctx -> {
            checkHeaders(ctx);
            reading.handle(ctx);
        }));
    }

    private int bytesMax() {
        return Math.min(FILE_BYTES_MAX, limits.bodySize());
    }

    private void checkHeaders(Context ctx) {
        String type = Objects.requireNonNullElse(ctx.contentType(), "")
                .split(";", -1)[0]
                .strip();
        if (!TYPES.contains(type.toLowerCase(Locale.ROOT))) {
            throw new Problem(
                    Problem.Kind.UNSUPPORTED_MEDIA_TYPE,
                    "the file has the type '" + Shown.text(type)
                            + "': send the header Content-Type: application/octet-stream");
        }
        if (ctx.req().getContentLengthLong() > bytesMax()) {
            throw tooLong();
        }
    }

    private Problem tooLong() {
        return FileImport.tooLarge("the file has more than " + Sizes.format(bytesMax()));
    }

    private void run(Context ctx) throws IOException {
        if (ctx.queryParam("table") == null) {
            throw Problem.invalid("table is missing: name the table that takes the file");
        }
        TableName table = Names.clientTable(ctx.queryParam("table"));
        boolean dryRun = Asked.truth(ctx, "dry_run");
        boolean skipFailed = Asked.truth(ctx, "skip_failed");
        boolean skipUnchanged = skipsUnchanged(ctx.queryParam("unchanged"));
        FileOptions options = options(ctx);
        String name = name(ctx.queryParam("file"));
        Targets.store(ctx).check(table, true);
        byte[] file = unpacked(ctx);
        RequestMemory.of(ctx).countBodyAs((long) file.length + WORK_AS_BODY);

        BooleanSupplier retrySafe = () -> dryRun;
        ctx.attribute(Problems.RETRY_SAFE, retrySafe);
        try (MemoryBudget.Account values = memory.forRequest()) {
            CallersDatabase db = new CallersDatabase(Asked.guard(ctx), reports, values);
            FileImport job = new FileImport(db, limits, name, file, options, table, skipUnchanged);
            ImportReport rehearsed = job.rehearse(new Deadline(timeout));
            if (!dryRun && !skipFailed && rehearsed.failed() > 0) {
                throw Problem.invalid(Counts.format(rehearsed.failed(), "line")
                        + " would fail, so nothing was written; skip_failed=true writes the others. The first is "
                        + rehearsed.firstFailure());
            }
            ImportReport report = dryRun ? rehearsed : job.write();
            Replies.large(ctx, json -> {
                json.writeBooleanField("dry_run", dryRun);
                report.write(json);
            });
        }
    }

    private byte[] unpacked(Context ctx) {
        byte[] text;
        try {
            text = EventBody.text(ctx, bytesMax());
        } catch (Problem problem) {
            throw problem.kind() == Problem.Kind.TOO_LARGE ? tooLong() : problem;
        }
        // The reader would unpack it without a limit.
        if (text.length > 1 && text[0] == 0x1f && text[1] == (byte) 0x8b) {
            throw Problem.invalid("the file is compressed twice: unpack it first");
        }
        return text;
    }

    /** The name without {@code .gz}, because the body is unpacked before it is read. */
    private static String name(@Nullable String given) {
        if (given != null && given.length() > NAME_LENGTH_MAX) {
            throw Problem.invalid("file must be a name of at most " + NAME_LENGTH_MAX + " characters");
        }
        return given == null ? "the file" : given.replaceFirst("(?i)(\\.gz)+$", "");
    }

    private static boolean skipsUnchanged(@Nullable String given) {
        if (given != null && !given.equals("skip") && !given.equals("write")) {
            throw Problem.invalid("unchanged must be write or skip, is '" + Shown.text(given) + "'");
        }
        return "skip".equals(given);
    }

    private static FileOptions options(Context ctx) throws IOException {
        String template = ctx.queryParam("key_template");
        if (template != null && template.chars().filter(c -> c == '{').count() > KEY_FIELDS_MAX) {
            throw Problem.invalid("key_template may have at most " + KEY_FIELDS_MAX + " fields");
        }
        String footer = ctx.queryParam("skip_footer");
        if (footer != null && !footer.equals(FileOptions.RECOGNIZED)) {
            footer = Long.toString(Asked.number(ctx, "skip_footer", 0, FOOTER_ROWS_MAX, 0));
        }
        String types = ctx.queryParam("type");
        long headerLine = Asked.number(ctx, "header_line", 1, Integer.MAX_VALUE, 0);
        return new FileOptions(
                format(ctx.queryParam("format")),
                ctx.queryParam("key"),
                template,
                ctx.queryParam("value"),
                ctx.queryParam("separator"),
                ctx.queryParam("encoding"),
                headerLine == 0 ? null : headerLine,
                ctx.queryParam("columns"),
                Asked.truth(ctx, "pad"),
                Asked.truth(ctx, "escapes"),
                new TypeOptions(
                        types == null
                                ? List.of()
                                : FileOptions.items("type", "a list such as amount=number,booked=date", types),
                        Asked.truth(ctx, "decimal_comma"),
                        Asked.truth(ctx, "decimal_point"),
                        ctx.queryParam("date_format")),
                footer);
    }

    private static @Nullable DataFormat format(@Nullable String given) {
        if (given == null) {
            return null;
        }
        for (DataFormat format : DataFormat.values()) {
            if (format.toString().equals(given)) {
                return format;
            }
        }
        throw Problem.invalid("format must be csv, tsv or jsonl, is '" + Shown.text(given) + "'");
    }
}
