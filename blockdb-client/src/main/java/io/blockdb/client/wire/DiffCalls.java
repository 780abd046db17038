package io.blockdb.client.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.RecordChange;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.Cut;
import io.blockdb.service.DatedCut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ReadPoint;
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

/** The call that lists changes. The position of its query, and that of its page, is the server's cursor in UTF-8. */
public final class DiffCalls {
    private final Map<String, String> names = new HashMap<>();

    private DiffCalls() {}

    /**
     * A page of the changes between two moments.
     *
     * @param usualLength whether the server chooses the length of the page
     */
    public static ApiCall<DiffResult> page(
            @Nullable ReadPoint from, ReadPoint to, DiffQuery query, boolean usualLength) {
        byte[] cursor = query.position();
        boolean totals = query.output() == DiffQuery.Content.TOTALS;
        ApiRequest request = ApiRequest.get("/api/v1/diff")
                .with("table", query.table())
                .with("encoding", "base64")
                .with("from", from == null ? null : from.isPresent() ? LocalDate.now(ZoneOffset.UTC) : from.text())
                .with("to", to.text())
                .with("from_key", query.range().from())
                .with("to_key", query.range().to())
                .with(
                        "kind",
                        unlessEmpty(query.kinds().stream().map(String::valueOf).collect(Collectors.joining(","))))
                .with("where", unlessEmpty(query.where()))
                .with("keys_only", query.output() == DiffQuery.Content.KEYS)
                .with("count", totals)
                .with("sum", totals ? unlessEmpty(query.sum()) : null)
                .with("limit", usualLength ? null : Math.min(query.limit(), PagedQuery.PAGE_MAX))
                .with("cursor", cursor == null ? null : new String(cursor, UTF_8));
        for (String author : query.authors()) {
            request = request.with("author", author);
        }
        return request.reading(answer ->
                new DiffCalls().result(answer, cursor, totals, !query.where().isBlank()));
    }

    private static @Nullable String unlessEmpty(String text) {
        return text.isEmpty() ? null : text;
    }

    private DiffResult result(ResponseFields answer, byte @Nullable [] cursor, boolean totals, boolean filtered)
            throws IOException, MalformedException {
        byte[] next = answer.has("cursor") ? answer.text("cursor").getBytes(UTF_8) : null;
        if (next != null && Arrays.equals(next, cursor)) {
            throw new IOException("the listing makes no progress: the server returned the same cursor again");
        }
        DiffPage page = new DiffPage(
                answer.objects("changes", this::change),
                (totals ? totals(answer.object("totals")) : DiffTotals.NONE)
                        .withGaps(
                                filtered ? answer.number("compared", -1) : 0,
                                answer.objectsIfAny("gaps", PagedQuery.Page::gap)),
                next,
                answer.count("examined"));
        return new DiffResult(
                answer.has("from") ? moment(answer.object("from")) : null, moment(answer.object("to")), page, names);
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
