package io.blockdb.server.grpc;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.net.RequestLimits;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Deadline;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.v1.CurrencyField;
import io.blockdb.v1.FindRequest;
import io.blockdb.v1.FindResponse;
import io.blockdb.v1.Gap;
import io.blockdb.v1.Group;
import io.blockdb.v1.Hit;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC method {@code Find}, which queries a table by the fields of its JSON values and streams the results.
 *
 * @param timeout the time limit for finding one page of results
 */
record FindMethod(GrpcArguments asked, Duration timeout, RequestLimits requests) {
    /** The memory that is reserved for the values of a result page, in bytes, until all of the page's hits are sent. */
    private static final int KEPT_BYTES = 1 << 20;

    static Gap gap(Hits.Gap gap) {
        return Gap.newBuilder()
                .setField(gap.field())
                .setMissing(gap.missing())
                .setUnreadable(gap.unreadable())
                .setKey(Objects.requireNonNullElse(gap.key(), ""))
                .setNearest(Objects.requireNonNullElse(gap.nearest(), ""))
                .build();
    }

    List<GrpcMethod> methods() {
        return List.of(GrpcMethod.streaming(
                GrpcMethod.named("Find"), GrpcMethod.Access.READ, FindRequest.parser(), this::find));
    }

    private CompletableFuture<Void> find(GrpcCall call, FindRequest request) throws IOException {
        Query query = query(request);
        GuardedStore store = GrpcArguments.store(call, query.table());
        Search search = new Search(this, call, query, request);
        ReadPoint at = GrpcArguments.at(call, store, request.getOptions(), false);
        CompletableFuture<StoreSnapshot> snapshot = store.read(at);
        return snapshot.thenCompose(fixed -> ReadMethods.notes(call, store, query.table(), at, KeyRange.all()))
                .thenCompose(notes -> {
                    search.unsentNotes = notes;
                    return call.repeat(() -> {
                        store.check(query.table(), false);
                        return search.next(snapshot.join());
                    });
                });
    }

    private static Query query(FindRequest request) {
        Query query = Query.of(GrpcArguments.table(request.getTable()));
        query = read("where", request.getWhere(), query::where);
        query = read("order", request.getOrder(), query::order);
        query = read("fields", request.getFields(), query::fields);
        query = read("group_by", request.getGroupBy(), query::groupBy);
        query = read("sum", request.getSum(), query::sum);
        query = read("min", request.getMin(), query::min);
        query = read("max", request.getMax(), query::max);
        if (query.isGrouped() && !query.order().isBlank()) {
            throw new IllegalArgumentException(
                    "order cannot be combined with group_by, sum, min or max: groups come in the order of their values");
        }
        query = request.getNoIndex() ? query.withoutIndex() : query;
        return request.getCount() ? query.counting() : query;
    }

    /**
     * Applies {@code reader} to the text of the request field {@code name}. If the text is invalid, the exception's
     * message begins with the field's name.
     */
    static <T> T read(String name, String text, Function<String, T> reader) {
        try {
            return reader.apply(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
        }
    }

    /**
     * The paging state of one {@code Find} call. One result page from the store may be split into several response
     * messages. Used by one thread at a time.
     */
    private static final class Search {
        private final FindMethod method;
        private final GrpcCall call;
        private final Query query;
        private final EntryDetail detail;
        private final Queue<SearchResultPage.Hit> hits = new ArrayDeque<>();
        private final Queue<Hits.Group> groups = new ArrayDeque<>();
        private byte @Nullable [] position;
        private ReadNotes unsentNotes = ReadNotes.NONE;
        private String index = "";
        private long remaining;

        Search(FindMethod method, GrpcCall call, Query query, FindRequest request) {
            this.method = method;
            this.call = call;
            this.query = query;
            this.detail = GrpcArguments.detail(request.getDetail());
            this.remaining = GrpcArguments.limit(request.getLimit());
        }

        /**
         * Sends the next response message, after fetching a new page if the previous page has been sent completely. The
         * future completes with true if another message follows.
         */
        CompletableFuture<Boolean> next(StoreSnapshot snapshot) throws IOException {
            FindResponse.Builder response =
                    FindResponse.newBuilder().addAllBreaks(unsentNotes.breaks()).addAllWarnings(unsentNotes.expiry());
            unsentNotes = ReadNotes.NONE;
            if (hits.isEmpty() && groups.isEmpty()) {
                search(snapshot, response);
            }
            int bytes = 0;
            while (!hits.isEmpty()) {
                Hit hit = hit(hits.element());
                bytes += hit.getSerializedSize();
                if (bytes > GrpcMessages.PAGE_BYTES && response.getHitsCount() > 0) {
                    break;
                }
                hits.remove();
                response.addHits(hit);
            }
            while (!groups.isEmpty() && bytes < GrpcMessages.PAGE_BYTES) {
                Hits.Group next = groups.remove();
                Group group = Group.newBuilder()
                        .setCount(next.count())
                        .putAllValues(toJsonTexts(next.values()))
                        .addAllMixedCurrencies(next.mixedCurrencies().entrySet().stream()
                                .map(each -> CurrencyField.newBuilder()
                                        .setField(each.getKey())
                                        .addAllValues(each.getValue())
                                        .build())
                                .toList())
                        .build();
                bytes += group.getSerializedSize();
                response.addGroups(group);
            }
            boolean hasUnsent = !hits.isEmpty() || !groups.isEmpty();
            call.memory().acquire(hasUnsent ? unsentBytes() : 0);
            return call.send(response.setIndex(index)
                            .setAt(snapshot.cut().toString())
                            .build())
                    .thenApply(sent -> hasUnsent || (position != null && remaining > 0));
        }

        /** Estimates the memory of the hits and groups that are not yet sent, in bytes. */
        private long unsentBytes() {
            return KEPT_BYTES
                    + hits.stream()
                            .mapToLong(hit -> hit.key().length + hit.position().length)
                            .sum()
                    + groups.stream()
                            .mapToLong(group -> 2L * group.position().length)
                            .sum();
        }

        private void search(StoreSnapshot snapshot, FindResponse.Builder response) throws IOException {
            Query page = query.limit(
                            (int) Math.min(remaining, method.asked.config().get(LimitSettings.PAGE_ENTRIES)))
                    .after(position);
            Deadline deadline = new Deadline(method.timeout);
            Runnable releasePermit = method.requests.awaitTurn();
            SearchResultPage found;
            try {
                found = snapshot.find(
                        page,
                        detail == EntryDetail.KEY && !query.fields().isEmpty() ? EntryDetail.VALUE : detail,
                        () -> {
                            deadline.run();
                            call.check();
                        });
            } finally {
                releasePermit.run();
            }
            hits.addAll(found.hits());
            groups.addAll(found.groups());
            remaining -= hits.size() + groups.size();
            position = found.next();
            index = Objects.requireNonNullElse(found.index(), "");
            if (query.isCounting() || query.isGrouped()) {
                response.setCount(found.count());
            }
            found.gaps().forEach(gap -> response.addGaps(gap(gap)));
        }

        private Hit hit(SearchResultPage.Hit hit) throws IOException {
            Hit.Builder builder = Hit.newBuilder().setEntry(GrpcMessages.key(query.table(), hit.key(), hit.sequence()));
            if (detail == EntryDetail.KEY && query.fields().isEmpty()) {
                return builder.build();
            }
            Entry entry = hit.entry().run();
            if (!query.fields().isEmpty()) {
                Runnable releasePermit = method.requests.awaitTurn();
                try {
                    builder.putAllFields(
                            toJsonTexts(query.selectBounded(entry.revision().value())));
                } finally {
                    releasePermit.run();
                }
            }
            return (detail == EntryDetail.KEY ? builder : builder.setEntry(GrpcMessages.entry(entry))).build();
        }

        /** Converts each value of the map to JSON text. */
        private static Map<String, String> toJsonTexts(Map<String, @Nullable Object> values) {
            Map<String, String> texts = new LinkedHashMap<>();
            values.forEach((name, value) -> texts.put(
                    name,
                    value instanceof String text
                            ? '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"'
                            : value instanceof BigDecimal number ? number.toPlainString() : String.valueOf(value)));
            return texts;
        }
    }
}
