package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.imports.rows.DataFormat;
import io.blockdb.imports.rows.FileOptions;
import io.blockdb.imports.rows.TypeOptions;
import io.blockdb.server.admin.ReportService;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.IngestBody;
import io.blockdb.server.http.ProblemMapper;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.service.Deadline;
import io.blockdb.text.CountFormat;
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
 * The route that imports an uploaded file, as the command line does. It makes a dry run of the whole file first, so
 * that a rejected file changes nothing.
 *
 * <p>Threading: thread-safe.
 *
 * @param timeout how long the dry run may take
 */
record ImportResource(ReportService reports, ServerConfig config, Duration timeout) {
    private static final int FILE_BYTES_MAX = 8 << 20;
    private static final int NAME_LENGTH_MAX = 255;

    /**
     * The maximum number of fields in a key template. It bounds the size of a key, because each field can be as long as
     * a row.
     */
    private static final int KEY_FIELDS_MAX = 16;

    /** The maximum number of footer rows to skip. That many rows are buffered until the file ends. */
    private static final int FOOTER_ROWS_MAX = 100;

    /**
     * An import's working memory, in the unit of {@link RequestMemory#countBodyAs}: the length in bytes of a request
     * body that would need as much memory. It covers the buffers, a batch, one stored value and the keys that the dry
     * run remembers. All of it is reserved in advance, so that an import is not rejected halfway.
     */
    private static final int WORK_AS_BODY = 8 << 20;

    /** The accepted media types. A web page cannot send any of them without a CORS preflight. */
    private static final Set<String> TYPES = Set.of(
            "application/octet-stream",
            "application/json",
            "application/x-ndjson",
            "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
            "text/csv",
            "text/tab-separated-values");

    List<Route> routes() {
        Handler reading = RequestBodyReader.ofAnyType(
                bytesMax(),
                config.get(LimitSettings.BODY_TIMEOUT),
                () -> HttpProblem.invalid("the body arrived too slowly"),
                this::run);
        return List.of(new Route(HandlerType.POST, "/api/v1/import", RouteAccess.WRITE, ctx -> {
            checkHeaders(ctx);
            reading.handle(ctx);
        }));
    }

    private int bytesMax() {
        return Math.min(FILE_BYTES_MAX, config.get(LimitSettings.BODY_SIZE));
    }

    private void checkHeaders(Context ctx) {
        String type = Objects.requireNonNullElse(ctx.contentType(), "")
                .split(";", -1)[0]
                .strip();
        if (!TYPES.contains(type.toLowerCase(Locale.ROOT))) {
            throw new HttpProblem(
                    HttpProblem.Kind.UNSUPPORTED_MEDIA_TYPE,
                    "the file has the type '" + InputSanitizer.text(type)
                            + "': send the header Content-Type: application/octet-stream");
        }
        if (ctx.req().getContentLengthLong() > bytesMax()) {
            throw tooLong();
        }
    }

    private HttpProblem tooLong() {
        return FileImport.tooLarge("the file has more than " + Sizes.format(bytesMax()));
    }

    private void run(Context ctx) throws IOException {
        if (ctx.queryParam("table") == null) {
            throw HttpProblem.invalid("table is missing: specify the destination table");
        }
        TableName table = NameValidator.clientTable(ctx.queryParam("table"));
        boolean dryRun = HttpArguments.flag(ctx, "dry_run");
        boolean skipFailed = HttpArguments.flag(ctx, "skip_failed");
        boolean skipUnchanged = skipsUnchanged(ctx.queryParam("unchanged"));
        FileOptions options = options(ctx);
        String name = name(ctx.queryParam("file"));
        LedgerResolver.store(ctx).check(table, true);
        byte[] file = decompressed(ctx);
        RequestMemory.of(ctx).countBodyAs((long) file.length + WORK_AS_BODY);

        BooleanSupplier retrySafe = () -> dryRun;
        ctx.attribute(ProblemMapper.RETRY_SAFE, retrySafe);

        GuardedImportDatabase db =
                new GuardedImportDatabase(HttpArguments.guard(ctx), HttpArguments.onBehalfOf(ctx), reports);
        FileImport job = new FileImport(db, config, name, file, options, table, skipUnchanged);
        ImportReport dryRunReport = job.dryRun(new Deadline(timeout));
        if (!dryRun && !skipFailed && dryRunReport.failed() > 0) {
            throw HttpProblem.invalid(CountFormat.format(dryRunReport.failed(), "line")
                    + " would fail, so nothing was written; skip_failed=true writes the others. The first is "
                    + dryRunReport.firstFailure());
        }
        ImportReport report = dryRun ? dryRunReport : job.write();
        if (!dryRun) {
            RequestMemory.of(ctx).markWritten();
        }
        HttpReplies.large(ctx, json -> {
            json.writeBooleanField("dry_run", dryRun);
            report.write(json);
        });
    }

    private byte[] decompressed(Context ctx) {
        byte[] text;
        try {
            text = IngestBody.text(ctx, bytesMax());
        } catch (HttpProblem problem) {
            throw problem.kind() == HttpProblem.Kind.TOO_LARGE ? tooLong() : problem;
        }
        // The file reader would decompress a second layer of gzip without a size limit.
        if (text.length > 1 && text[0] == 0x1f && text[1] == (byte) 0x8b) {
            throw HttpProblem.invalid("the file is compressed twice: unpack it first");
        }
        return text;
    }

    /**
     * Returns the file name without a {@code .gz} suffix, because the body has already been decompressed. A missing
     * name gives a placeholder.
     */
    private static String name(@Nullable String given) {
        if (given != null && given.length() > NAME_LENGTH_MAX) {
            throw HttpProblem.invalid("file must be a name of at most " + NAME_LENGTH_MAX + " characters");
        }
        return given == null ? "the file" : given.replaceFirst("(?i)(\\.gz)+$", "");
    }

    private static boolean skipsUnchanged(@Nullable String given) {
        if (given != null && !given.equals("skip") && !given.equals("write")) {
            throw HttpProblem.invalid("unchanged must be write or skip, is '" + InputSanitizer.text(given) + "'");
        }
        return "skip".equals(given);
    }

    private static FileOptions options(Context ctx) throws IOException {
        String template = ctx.queryParam("key_template");
        if (template != null && template.chars().filter(c -> c == '{').count() > KEY_FIELDS_MAX) {
            throw HttpProblem.invalid("key_template may have at most " + KEY_FIELDS_MAX + " fields");
        }
        String footer = ctx.queryParam("skip_footer");
        if (footer != null && !footer.equals(FileOptions.RECOGNIZED)) {
            footer = Long.toString(HttpArguments.number(ctx, "skip_footer", 0, FOOTER_ROWS_MAX, 0));
        }
        String types = ctx.queryParam("type");
        long headerLine = HttpArguments.number(ctx, "header_line", 1, Integer.MAX_VALUE, 0);
        return new FileOptions(
                format(ctx.queryParam("format")),
                ctx.queryParam("key"),
                template,
                ctx.queryParam("value"),
                ctx.queryParam("separator"),
                ctx.queryParam("encoding"),
                headerLine == 0 ? null : headerLine,
                ctx.queryParam("columns"),
                HttpArguments.flag(ctx, "pad"),
                HttpArguments.flag(ctx, "escapes"),
                new TypeOptions(
                        types == null
                                ? List.of()
                                : FileOptions.items("type", "a list such as amount=number,booked=date", types),
                        HttpArguments.flag(ctx, "decimal_comma"),
                        HttpArguments.flag(ctx, "decimal_point"),
                        ctx.queryParam("date_format")),
                footer,
                ctx.queryParam("sheet"),
                ctx.queryParam("array"));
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
        throw HttpProblem.invalid("format must be csv, tsv, jsonl or xlsx, is '" + InputSanitizer.text(given) + "'");
    }
}
