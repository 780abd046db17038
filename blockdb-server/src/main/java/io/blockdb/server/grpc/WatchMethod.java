package io.blockdb.server.grpc;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.server.feed.EventFormat;
import io.blockdb.server.feed.EventSink;
import io.blockdb.server.feed.Feed;
import io.blockdb.server.feed.FeedEntry;
import io.blockdb.server.feed.FeedPermissions;
import io.blockdb.server.feed.WatchFilter;
import io.blockdb.server.feed.WatchRefusedException;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.v1.WatchRequest;
import io.blockdb.v1.WatchResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The gRPC method {@code Watch}, which serves the change stream. */
record WatchMethod(GrpcArguments asked, Feed feed) {
    private static final String ALL_TABLES = "*";

    List<GrpcMethod> methods() {
        return List.of(GrpcMethod.streaming(
                GrpcMethod.named("Watch"), GrpcMethod.Access.READ, WatchRequest.parser(), this::watch));
    }

    private CompletableFuture<Void> watch(GrpcCall call, WatchRequest request) throws IOException {
        GuardedStore store = call.guard().store();
        WatchFilter selection = selection(request);
        io.blockdb.server.feed.WatchParameters parameters = new io.blockdb.server.feed.WatchParameters(
                selection,
                FeedPermissions.of(call.guard(), selection, request.getValues()),
                GrpcEventFormat.FORM,
                request.hasFromSequence()
                        ? GrpcArguments.number("from_sequence", request.getFromSequence(), 0, Long.MAX_VALUE)
                        : -1,
                request.getLastEventId().isEmpty() ? null : request.getLastEventId());
        int shard = request.getLedgerId().isEmpty()
                ? parameters.shard()
                : GrpcArguments.shard(store, request.getLedgerId());
        call.becomeWatcher();
        CompletableFuture<Void> finished = new CompletableFuture<>();
        try {
            Feed.Watch watch = feed.watch(parameters.narrowed(store, shard), () -> new CallSink(call, finished));
            CompletableFuture<?> unused = call.aborted().thenRun(() -> {
                watch.onConnectionLost();
                finished.complete(null);
            });
        } catch (WatchRefusedException e) {
            finished.completeExceptionally(e);
        }
        return finished;
    }

    private WatchFilter selection(WatchRequest request) {
        if (request.getTable().equals(ALL_TABLES)) {
            if (request.hasKey() || request.hasPrefix()) {
                throw new IllegalArgumentException(
                        "the table * means all tables, and cannot be combined with key or prefix");
            }
            return WatchFilter.ofAllTables();
        }
        TableName table = GrpcArguments.table(request.getTable());
        if (request.hasKey()) {
            return WatchFilter.ofKey(table, asked.key(request.getKey()));
        }
        return request.getPrefix().isEmpty()
                ? WatchFilter.ofTable(table)
                : WatchFilter.ofPrefix(table, asked.key(request.getPrefix()));
    }

    /** Sends the events of one change stream subscription as response messages of its gRPC call. */
    private record CallSink(GrpcCall call, CompletableFuture<Void> over) implements EventSink {
        @Override
        public void write(ByteBuffer bytes, EventSink.WriteCallback callback) {
            CompletableFuture<?> unused =
                    call.send(bytes).whenComplete((sent, failure) -> callback.onWriteComplete(failure));
        }

        @Override
        public void end(StoreException cause) {
            over.completeExceptionally(cause);
        }

        @Override
        public boolean limitsStalls() {
            return true;
        }

        @Override
        public void abort() {
            call.abort(new StoreException(ErrorCode.BUSY, "the client does not read: watch again with last_event_id"));
        }
    }

    /**
     * Encodes change stream events as {@code WatchResponse} messages. Protobuf fields can be concatenated, so the event
     * ID is encoded for each watcher, while all watchers share one encoding of the entry.
     */
    private enum GrpcEventFormat implements EventFormat {
        FORM;

        @Override
        public byte[] opening(String id) {
            return heartbeat(id);
        }

        @Override
        public byte[] heartbeat(@Nullable String id) {
            return beginning(Objects.requireNonNullElse(id, ""), 0);
        }

        @Override
        public byte[] beginning(String id, int dataLength) {
            return GrpcFrames.beginning(
                    WatchResponse.newBuilder().setEventId(id).build(), dataLength);
        }

        @Override
        public ChunkedBytes data(
                FeedEntry entry, LedgerId ledger, boolean sharded, boolean withValue, @Nullable Boolean batchEnd) {
            io.blockdb.v1.Entry.Builder builder = GrpcMessages.key(entry.table(), entry.key(), entry.sequence())
                    .setLedgerId(ledger.toString())
                    .setDeleted(!entry.put())
                    .setExpiresAt(entry.expiresAt())
                    .setHeight(entry.height())
                    .setTimestamp(entry.timestamp())
                    .setAuthor(entry.author());
            byte[] value = entry.value();
            Long erasure = entry.erasure();
            if (withValue && value != null) {
                builder.setValue(GrpcMessages.bytes(value));
            }
            if (withValue && erasure != null) {
                builder.setErasureSequence(erasure);
            }
            WatchResponse.Builder response = WatchResponse.newBuilder().setEntry(builder);
            if (batchEnd != null) {
                response.setBatchEnd(batchEnd);
            }
            return ChunkedBytes.of(response.build().toByteArray());
        }

        /** Returns an empty message, because the call's status reports why the stream ends. */
        @Override
        public byte[] ending(StoreException cause) {
            return heartbeat(null);
        }
    }
}
