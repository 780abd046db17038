package io.blockdb.server.grpc;

import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.FieldChange;
import io.blockdb.db.RecordChange;
import io.blockdb.server.net.RequestLimits;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.SearchNotes;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.v1.ChangeEvent;
import io.blockdb.v1.ChangeKind;
import io.blockdb.v1.ChangedField;
import io.blockdb.v1.ChangedRecord;
import io.blockdb.v1.ChangedSum;
import io.blockdb.v1.DiffRequest;
import io.blockdb.v1.DiffResponse;
import io.blockdb.v1.Entry;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC method {@code Diff}, which streams the records that changed between two points in time. Each response
 * message is one page, and the caller's permissions are checked again for each page.
 */
record DiffMethod(RequestLimits requests) {
    private static final String KIND_PREFIX = "CHANGE_KIND_";

    /** The maximum size of the records in one response message, in bytes. A single larger record is still sent. */
    private static final int MESSAGE_BYTES = 1 << 20;

    List<GrpcMethod> methods() {
        return List.of(GrpcMethod.streaming(
                GrpcMethod.named("Diff"), GrpcMethod.Access.READ, DiffRequest.parser(), this::diff));
    }

    private CompletableFuture<Void> diff(GrpcCall call, DiffRequest request) throws IOException {
        return call.repeat(new Listing(call, request, requests)::next);
    }

    private static DiffQuery query(DiffRequest request) {
        DiffQuery query = DiffQuery.of(GrpcArguments.table(request.getTable()))
                .range(GrpcArguments.range(request.getRange()))
                .only(request.getKindsList().stream()
                        .map(RecordChange.Kind::parse)
                        .toArray(RecordChange.Kind[]::new));
        query = request.hasAuthor() ? query.by(request.getAuthor()) : query;
        query = FindMethod.read("where", request.getWhere(), query::where);
        query = FindMethod.read("changed_field", request.getChangedField(), query::changedField);
        query = request.getKeysOnly() ? query.keysOnly() : query;
        return request.getCount() || !request.getSum().isEmpty()
                ? FindMethod.read("sum", request.getSum(), query::totals)
                : query;
    }

    /** The paging state of one {@code Diff} call. Used by one thread at a time. */
    private static final class Listing {
        private final GrpcCall call;
        private final RequestLimits requests;
        private final GuardedStore store;
        private DiffQuery query;
        private @Nullable ReadPoint from;
        private ReadPoint to;
        private DiffTotals totals = DiffTotals.NONE;
        private long remaining;

        Listing(GrpcCall call, DiffRequest request, RequestLimits requests) throws IOException {
            this.call = call;
            this.requests = requests;
            this.query = query(request);
            this.store = GrpcArguments.store(call, query.table());
            this.from = request.getSince().isEmpty()
                    ? null
                    : GrpcArguments.point(ReadPoint.NOW, "since", request.getSince(), store, false);
            this.to = GrpcArguments.at(call, store, request.getOptions(), false);
            this.remaining = GrpcArguments.limit(request.getLimit());
        }

        /** Reads and sends the next page. The future completes with true if another page follows. */
        CompletableFuture<Boolean> next() {
            CompletableFuture<StoreSnapshot> snapshot = store.read(to);
            return Task.after(snapshot, call.workers(), () -> {
                Runnable releasePermit = requests.awaitTurn();
                try {
                    return call.send(page(snapshot.join()))
                            .thenApply(sent -> query.position() != null && remaining > 0);
                } finally {
                    releasePermit.run();
                }
            });
        }

        private DiffResponse page(StoreSnapshot snapshot) throws IOException {
            DiffResult result = snapshot.diff(from, query.limit((int) Math.min(remaining, query.limit())));
            ReadNotes readNotes =
                    query.position() == null ? store.notes().ofChanges(query.table(), from, to) : ReadNotes.NONE;
            from = result.start();
            to = result.to().in(to);
            query = query.after(result.page().next());
            totals = totals.plus(result.page().totals());
            DiffResponse.Builder response = DiffResponse.newBuilder()
                    .setSince(Objects.toString(result.from(), ""))
                    .setAt(result.to().toString())
                    .setSearched(result.notes().searched())
                    .addAllWarnings(result.notes().with(readNotes.all()).warnings());
            DiffTotals filtered = query.output() == DiffQuery.Content.TOTALS
                    ? totals
                    : result.page().totals();
            if (!query.where().isBlank() && filtered.compared() >= 0) {
                response.setCompared(filtered.compared());
                filtered.gaps().forEach(gap -> response.addGaps(FindMethod.gap(gap)));
            }
            long bytes = 0;
            for (RecordChange change : result.page().changes()) {
                ChangedRecord builder = record(change, result.names());
                bytes += builder.getSerializedSize();
                if (bytes > MESSAGE_BYTES && response.getChangesCount() > 0) {
                    query = query.after(change.key());
                    break;
                }
                response.addChanges(builder);
                remaining--;
            }
            if (query.output() == DiffQuery.Content.TOTALS && query.position() == null) {
                response.addAllCurrencies(totals.currencies()).setTotalsScope(SearchNotes.scopeOfTotals(query));
                List.of(RecordChange.Kind.values())
                        .forEach(kind -> response.putCounts(kind.toString(), totals.count(kind)));
                totals.sums()
                        .forEach(sum -> response.addSums(ChangedSum.newBuilder()
                                .setField(sum.field())
                                .setBefore(sum.before().toPlainString())
                                .setAfter(sum.after().toPlainString())
                                .setUnreadable(sum.unreadable())));
            }
            return response.build();
        }

        private ChangedRecord record(RecordChange change, Map<String, String> names) throws IOException {
            ChangedRecord.Builder builder = ChangedRecord.newBuilder()
                    .setKey(GrpcMessages.bytes(change.key()))
                    .setKind(ChangeKind.valueOf(KIND_PREFIX + change.kind().name()))
                    .setEventCount(change.eventCount());
            String ledger = store.ledgers().get(store.shardOf(query.table(), change.key()));
            Function<RecordChange.Value, Entry.Builder> entry = value -> entry(change.key(), value)
                    .setLedgerId(ledger)
                    .setAuthorName(names.getOrDefault(value.author(), ""));
            Optional.ofNullable(change.before()).map(entry).ifPresent(builder::setBefore);
            Optional.ofNullable(change.after()).map(entry).ifPresent(builder::setAfter);
            Optional.ofNullable(change.previous()).map(entry).ifPresent(builder::setPrevious);
            List<FieldChange> fields = change.fields();
            for (FieldChange field : fields == null ? List.<FieldChange>of() : fields) {
                ChangedField.Builder whole = field(field);
                field.elements().forEach(element -> whole.addElements(field(element)));
                builder.addFields(whole);
            }
            for (RecordChange.Event event : change.events()) {
                builder.addEvents(ChangeEvent.newBuilder()
                        .setKind(ChangeKind.valueOf(KIND_PREFIX + event.kind().name()))
                        .setSequence(event.sequence())
                        .setTimestamp(event.timestamp())
                        .setAuthor(event.author())
                        .setAuthorName(names.getOrDefault(event.author(), "")));
            }
            return builder.setCompared(fields != null).build();
        }

        private static ChangedField.Builder field(FieldChange field) {
            return ChangedField.newBuilder()
                    .setField(field.field())
                    .setBefore(Objects.toString(field.before(), ""))
                    .setAfter(Objects.toString(field.after(), ""));
        }

        private Entry.Builder entry(byte[] key, RecordChange.Value value) {
            Entry.Builder builder = GrpcMessages.key(query.table(), key, value.sequence())
                    .setHeight(value.height())
                    .setTimestamp(value.timestamp())
                    .setAuthor(value.author())
                    .setExpiresAt(value.expiresAt());
            Optional.ofNullable(value.bytes()).map(GrpcMessages::bytes).ifPresent(builder::setValue);
            return value.erasureSequence() < 0 ? builder : builder.setErasureSequence(value.erasureSequence());
        }
    }
}
