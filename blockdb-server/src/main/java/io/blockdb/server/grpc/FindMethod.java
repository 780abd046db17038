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
 * Searches a table by the fields of its JSON values.
 *
 * @param timeout how long the search of one page may take
 */
record FindMethod(GrpcArguments asked, Duration timeout, RequestLimits requests) {
    /** The values that a page of a search may hold. */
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
        CompletableFuture<StoreSnapshot> moment = store.read(at);
        return moment.thenCompose(fixed -> ReadMethods.notes(call, store, query.table(), at, KeyRange.all()))
                .thenCompose(notes -> {
                    search.unsent = notes;
                    return call.repeat(() -> {
                        store.check(query.table(), false);
                        return search.next(moment.join());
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

    /** Reads a field, and names it if it is refused. */
    static <T> T read(String name, String text, Function<String, T> reader) {
        try {
            return reader.apply(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
        }
    }

    /** A search in progress. One page of the store may become several messages. One thread at a time uses it. */
    private static final class Search {
        private final FindMethod method;
        private final GrpcCall call;
        private final Query query;
        private final EntryDetail detail;
        private final Queue<SearchResultPage.Hit> hits = new ArrayDeque<>();
        private final Queue<Hits.Group> groups = new ArrayDeque<>();
        private byte @Nullable [] position;
        private ReadNotes unsent = ReadNotes.NONE;
        private String index = "";
        private long left;

        Search(FindMethod method, GrpcCall call, Query query, FindRequest request) {
            this.method = method;
            this.call = call;
            this.query = query;
            this.detail = GrpcArguments.detail(request.getDetail());
            this.left = GrpcArguments.limit(request.getLimit());
        }

        /** Sends the next message, and completes with whether another one follows. */
        CompletableFuture<Boolean> next(StoreSnapshot moment) throws IOException {
            FindResponse.Builder answer =
                    FindResponse.newBuilder().addAllBreaks(unsent.breaks()).addAllWarnings(unsent.expiry());
            unsent = ReadNotes.NONE;
            if (hits.isEmpty() && groups.isEmpty()) {
                search(moment, answer);
            }
            int bytes = 0;
            while (!hits.isEmpty()) {
                Hit hit = hit(hits.element());
                bytes += hit.getSerializedSize();
                if (bytes > GrpcMessages.PAGE_BYTES && answer.getHitsCount() > 0) {
                    break;
                }
                hits.remove();
                answer.addHits(hit);
            }
            while (!groups.isEmpty() && bytes < GrpcMessages.PAGE_BYTES) {
                Hits.Group next = groups.remove();
                Group group = Group.newBuilder()
                        .setCount(next.count())
                        .putAllValues(texts(next.values()))
                        .addAllMixedCurrencies(next.mixedCurrencies().entrySet().stream()
                                .map(each -> CurrencyField.newBuilder()
                                        .setField(each.getKey())
                                        .addAllValues(each.getValue())
                                        .build())
                                .toList())
                        .build();
                bytes += group.getSerializedSize();
                answer.addGroups(group);
            }
            boolean waiting = !hits.isEmpty() || !groups.isEmpty();
            call.memory().acquire(waiting ? kept() : 0);
            return call.send(answer.setIndex(index)
                            .setAt(moment.cut().toString())
                            .build())
                    .thenApply(sent -> waiting || (position != null && left > 0));
        }

        /** The memory of what is not sent yet. */
        private long kept() {
            return KEPT_BYTES
                    + hits.stream()
                            .mapToLong(hit -> hit.key().length + hit.position().length)
                            .sum()
                    + groups.stream()
                            .mapToLong(group -> 2L * group.position().length)
                            .sum();
        }

        private void search(StoreSnapshot moment, FindResponse.Builder answer) throws IOException {
            Query page = query.limit((int) Math.min(left, method.asked.config().get(LimitSettings.PAGE_ENTRIES)))
                    .after(position);
            Deadline deadline = new Deadline(method.timeout);
            Runnable endTurn = method.requests.awaitTurn();
            SearchResultPage found;
            try {
                found = moment.find(
                        page,
                        detail == EntryDetail.KEY && !query.fields().isEmpty() ? EntryDetail.VALUE : detail,
                        () -> {
                            deadline.run();
                            call.check();
                        });
            } finally {
                endTurn.run();
            }
            hits.addAll(found.hits());
            groups.addAll(found.groups());
            left -= hits.size() + groups.size();
            position = found.next();
            index = Objects.requireNonNullElse(found.index(), "");
            if (query.isCounting() || query.isGrouped()) {
                answer.setCount(found.count());
            }
            found.gaps().forEach(gap -> answer.addGaps(gap(gap)));
        }

        private Hit hit(SearchResultPage.Hit hit) throws IOException {
            Hit.Builder shown = Hit.newBuilder().setEntry(GrpcMessages.key(query.table(), hit.key(), hit.sequence()));
            if (detail == EntryDetail.KEY && query.fields().isEmpty()) {
                return shown.build();
            }
            Entry entry = hit.entry().run();
            if (!query.fields().isEmpty()) {
                Runnable endTurn = method.requests.awaitTurn();
                try {
                    shown.putAllFields(
                            texts(query.selectBounded(entry.revision().value())));
                } finally {
                    endTurn.run();
                }
            }
            return (detail == EntryDetail.KEY ? shown : shown.setEntry(GrpcMessages.entry(entry))).build();
        }

        /** Each value as JSON text. */
        private static Map<String, String> texts(Map<String, @Nullable Object> values) {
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
