package io.blockdb.client.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.RecordChange;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.Cut;
import io.blockdb.service.DatedCut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.SearchNotes;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the API calls for diffs, activity lists and recording gaps. In these calls, the position bytes of a
 * {@link DiffQuery} or {@link DiffPage} hold the server's cursor in UTF-8.
 */
public final class DiffCalls {
    private static final String NO_PROGRESS =
            "the listing makes no progress: the server returned the same cursor again";

    private final Map<String, String> names = new HashMap<>();

    private DiffCalls() {}

    /**
     * Requests one page of the changes between two points in time.
     *
     * @param from the start of the period; null for before the first entry
     * @param usualLength whether to use the server's default page size instead of the query's limit
     */
    public static ApiCall<DiffResult> page(
            @Nullable ReadPoint from, ReadPoint to, DiffQuery query, boolean usualLength) {
        return page(from, to, query, usualLength, "cursor");
    }

    /**
     * Requests one page of changes with an untrusted cursor, which only says where to continue and cannot select a
     * snapshot. A server of release 0.4.0 or older rejects such a cursor.
     */
    public static ApiCall<DiffResult> untrustedPage(@Nullable ReadPoint from, ReadPoint to, DiffQuery query) {
        return page(from, to, query, false, PagedQuery.UNTRUSTED_CURSOR);
    }

    private static ApiCall<DiffResult> page(
            @Nullable ReadPoint from, ReadPoint to, DiffQuery query, boolean usualLength, String cursorParameter) {
        byte[] cursor = query.position();
        boolean totals = query.output() == DiffQuery.Content.TOTALS;
        ApiRequest request = ApiRequest.get("/api/v1/diff")
                .with("table", query.table())
                .with("encoding", "base64")
                .with("from", start(from))
                .with("to", to.text())
                .with("from_key", query.range().from())
                .with("to_key", query.range().to())
                .with("kind", joined(query.kinds()))
                .with("where", unlessEmpty(query.where()))
                .with("changed_field", unlessEmpty(query.changedField()))
                .with("keys_only", query.output() == DiffQuery.Content.KEYS)
                .with("count", totals)
                .with("sum", totals ? unlessEmpty(query.sum()) : null)
                .with("limit", usualLength ? null : Math.min(query.limit(), PagedQuery.PAGE_MAX))
                .with(cursorParameter, cursor == null ? null : new String(cursor, UTF_8));
        for (String author : query.authors()) {
            request = request.with("author", author);
        }
        return request.reading(response ->
                new DiffCalls().result(response, cursor, totals, !query.where().isBlank()));
    }

    /**
     * Requests one page of the entries written up to {@code to}. A server accepts at most one table and one author as
     * filters.
     *
     * @param usualLength whether to use the server's default page size instead of the query's limit
     */
    public static ApiCall<ActivityResult> activity(ActivityRequest activityRequest, ReadPoint to, boolean usualLength) {
        return activity(activityRequest, to, usualLength, "cursor");
    }

    /**
     * Requests one page of entries with an untrusted cursor, which cannot reach outside the requested period. A server
     * of release 0.4.0 or older cannot enforce that, and rejects such a cursor.
     */
    public static ApiCall<ActivityResult> untrustedActivity(ActivityRequest activityRequest) {
        return activity(activityRequest, activityRequest.to(), false, PagedQuery.UNTRUSTED_CURSOR);
    }

    private static ApiCall<ActivityResult> activity(
            ActivityRequest activityRequest, ReadPoint to, boolean usualLength, String cursorParameter) {
        ActivityQuery query = activityRequest.query();
        return ApiRequest.get("/api/v1/activity")
                .with("encoding", "base64")
                .with("table", query.tables() == null ? null : joined(query.tables()))
                .with("from", start(activityRequest.from()))
                .with("to", to.text())
                .with("kind", joined(query.kinds()))
                .with(
                        "author",
                        query.authors().isEmpty() ? null : query.authors().get(0))
                .with("where", unlessEmpty(query.where()))
                .with("changed_field", unlessEmpty(query.changedField()))
                .with("reference", unlessEmpty(query.reference()))
                .with("key_contains", unlessEmpty(query.keyContains()))
                .with("scope", query.scope() == ActivityQuery.Scope.RECORDS ? null : query.scope())
                .with("keys_only", query.keysOnly())
                .with("limit", usualLength ? null : Math.min(query.limit(), PagedQuery.PAGE_MAX))
                .with(cursorParameter, activityRequest.cursor())
                .with("hide_bookkeeping", activityRequest.hideBookkeeping() ? true : null)
                .reading(response -> new DiffCalls().activityResult(response, activityRequest.cursor()));
    }

    /** Requests a warning for each recording gap in a period. A server of release 0.4.0 lacks this route. */
    public static ApiCall<List<String>> breaks(@Nullable TableName table, @Nullable ReadPoint from, ReadPoint to) {
        ReadPoint.Keys keys = to.keys();
        return ApiRequest.get("/api/v1/breaks")
                .with("encoding", "base64")
                .with("table", table)
                .with(
                        "key",
                        keys == null || keys.list().size() != 1
                                ? null
                                : keys.list().get(0))
                .with("from", start(from))
                .with("to", to.text())
                .reading(response -> response.items("breaks", String.class));
    }

    /**
     * Requests the last time at which any shard may have lost blocks, in microseconds since the Unix epoch; 0 if none
     * has. The caller needs read permission on the given table.
     */
    public static ApiCall<Long> lastLoss(TableName table) {
        return ApiRequest.get("/api/v1/breaks").with("table", table).reading(response -> response.count("last_loss"));
    }

    private ActivityResult activityResult(ResponseFields response, @Nullable String cursor)
            throws IOException, MalformedException {
        String next = response.has("cursor") ? response.text("cursor") : null;
        if (next != null && next.equals(cursor)) {
            throw new IOException(NO_PROGRESS);
        }
        List<ActivityPage.Row> rows = response.objects(
                "entries",
                row -> new ActivityPage.Row(
                        row.text("ledger_id"),
                        row.count("sequence_number"),
                        TableName.of(row.text("table")),
                        change(row),
                        row.has("reason")
                                ? row.text("reason")
                                : row.has("description") ? row.text("description") : null));
        DiffTotals gaps = DiffTotals.NONE.withGaps(
                response.number("compared", 0), response.objectsIfAny("gaps", PagedQuery.Page::gap));
        return new ActivityResult(
                new ActivityPage(
                        rows,
                        response.count("examined"),
                        response.count("remaining"),
                        response.number("reached", -1),
                        gaps),
                names,
                next,
                notes(response),
                response.number("hidden", 0));
    }

    private static SearchNotes notes(ResponseFields response) throws IOException {
        return new SearchNotes(
                List.of(),
                response.has("searched") ? response.text("searched") : "",
                response.has("warnings") ? response.items("warnings", String.class) : List.of());
    }

    private static @Nullable Object start(@Nullable ReadPoint from) {
        return from == null ? null : from.isPresent() ? LocalDate.now(ZoneOffset.UTC) : from.text();
    }

    private static @Nullable String joined(List<?> items) {
        return unlessEmpty(items.stream().map(String::valueOf).collect(Collectors.joining(",")));
    }

    private static @Nullable String unlessEmpty(String text) {
        return text.isEmpty() ? null : text;
    }

    private DiffResult result(ResponseFields response, byte @Nullable [] cursor, boolean totals, boolean filtered)
            throws IOException, MalformedException {
        byte[] next = response.has("cursor") ? response.text("cursor").getBytes(UTF_8) : null;
        if (next != null && Arrays.equals(next, cursor)) {
            throw new IOException(NO_PROGRESS);
        }
        DiffPage page = new DiffPage(
                response.objects("changes", this::change),
                (totals ? totals(response.object("totals")) : DiffTotals.NONE)
                        .withGaps(
                                filtered ? response.number("compared", -1) : 0,
                                response.objectsIfAny("gaps", PagedQuery.Page::gap)),
                next,
                response.count("examined"));
        return new DiffResult(
                response.has("from") ? moment(response.object("from")) : null,
                moment(response.object("to")),
                page,
                names,
                notes(response));
    }

    private static DatedCut moment(ResponseFields moment) throws IOException {
        return new DatedCut(
                new Cut(Arrays.stream(moment.text("at").split("\\.", -1))
                        .map(Long::valueOf)
                        .toList()),
                moment.count("time"));
    }

    private static DiffTotals totals(ResponseFields totals) throws IOException, MalformedException {
        List<Long> counts = new ArrayList<>();
        for (RecordChange.Kind kind : RecordChange.Kind.values()) {
            counts.add(totals.count(kind.toString()));
        }
        return new DiffTotals(
                counts,
                totals.objects(
                        "sums",
                        sum -> new DiffTotals.Sum(
                                sum.text("field"),
                                new BigDecimal(sum.text("before")),
                                new BigDecimal(sum.text("after")),
                                sum.count("unreadable"))),
                totals.items("currencies", String.class));
    }

    private RecordChange change(ResponseFields row) throws IOException, MalformedException {
        return new RecordChange(
                row.bytes("key"),
                RecordChange.Kind.parse(row.text("kind")),
                value(row, "before"),
                value(row, "after"),
                value(row, "previous"),
                row.objects("events", this::event),
                row.count("event_count"),
                row.number("base_sequence", -1));
    }

    private RecordChange.Event event(ResponseFields event) throws IOException {
        return new RecordChange.Event(
                RecordChange.Kind.parse(event.text("kind")),
                event.count("sequence_number"),
                event.count("timestamp"),
                author(event));
    }

    private RecordChange.@Nullable Value value(ResponseFields row, String name) throws IOException {
        if (!row.has(name)) {
            return null;
        }
        ResponseFields value = row.object(name);
        return new RecordChange.Value(
                value.count("sequence_number"),
                value.count("height"),
                value.count("timestamp"),
                author(value),
                value.number("expires_at", 0),
                value.number("erasure_sequence", -1),
                (int) value.count("length"),
                value.bytesOrNull("value"));
    }

    private String author(ResponseFields fields) throws IOException {
        if (fields.has("author_name")) {
            names.put(fields.text("author"), fields.text("author_name"));
        }
        return fields.text("author");
    }
}
