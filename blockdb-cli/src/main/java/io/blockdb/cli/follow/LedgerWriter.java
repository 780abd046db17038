package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.remote.RemoteDatabase;
import io.blockdb.client.wire.AccountCalls;
import io.blockdb.client.wire.IdempotentWriter;
import io.blockdb.client.wire.Write;
import io.blockdb.db.RefusedException;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.Moment;
import io.blockdb.service.Task;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Packs parts into batches, and writes each exactly once. A batch depends on the position before it, and on each record
 * that it replaces. So neither a repeated request nor a second follower can write twice, and no erasure is overlooked.
 *
 * <p>Threading: one thread at a time.
 */
final class LedgerWriter implements RowStore, AutoCloseable {

    private static final int READERS = 4;
    private static final int CACHE_WEIGHT_MAX = 8 << 20;
    private static final int ATTEMPTS = 5;

    private final RemoteDatabase server;
    private final FollowerName name;
    private final FollowProgress progress;
    private final RowKey positionKey;
    private final boolean sharded;
    private final ExecutorService readers = Executors.newFixedThreadPool(READERS);

    /** What the ledger probably has, without values. A wrong guess fails a condition. */
    private final Map<RowKey, CompletableFuture<StoredRow>> cache = new HashMap<>();

    private final List<Batch> queue = new ArrayList<>();
    private final Set<RowKey> queuedKeys = new HashSet<>();
    private long cacheWeight;
    private long queueWeight;
    private long sequence;
    private String principal = "";
    private @Nullable Position position;

    /** Parts that have one author, and no key twice. */
    private static final class Batch {
        final List<Part> parts = new ArrayList<>();
        final Set<RowKey> keys = new HashSet<>();
        int weight;

        boolean takes(Part part, int more) {
            return parts.get(0).author().equals(part.author())
                    && keys.size() + parts.size() + part.rows().size() <= Part.ROWS_MAX
                    && weight + more <= Part.WEIGHT_MAX
                    && part.rows().stream().noneMatch(row -> keys.contains(row.key()));
        }
    }

    /** The position in the ledger is not the one that this writer knows. A new writer can go on from there. */
    static final class OvertakenException extends IOException {
        private static final long serialVersionUID = 1L;

        OvertakenException(RefusedException cause) {
            super("an answer of BlockDB was lost, or somebody else writes to the follower's tables", cause);
        }
    }

    LedgerWriter(RemoteDatabase server, FollowerName name, FollowProgress progress) throws IOException {
        this.server = server;
        this.name = name;
        this.progress = progress;
        positionKey = new RowKey(name.position(), Position.KEY);
        Moment moment = LedgerTables.fixedMoment(server);
        sharded = moment.cut().hasShards();
        sequence = StoredRow.read(moment, positionKey).sequence();
        position = Position.read(moment, name.position());
    }

    boolean hasPosition() {
        return position != null;
    }

    /** The position that is durable. */
    Position position() {
        return Objects.requireNonNull(position);
    }

    boolean hasQueued() {
        return !queue.isEmpty();
    }

    @Override
    public void add(Part part) throws IOException {
        if (!part.author().hasEndUser() && part.details().containsKey("context")) {
            progress.warnOnce("a message names no valid user, so it is only in '" + name.transactions()
                    + "': expected JSON whose \"user\" has up to 128 bytes, without / and #");
        }
        int weight = part.weight();
        if (queue.isEmpty() || !queue.get(queue.size() - 1).takes(part, weight)) {
            queue.add(new Batch());
        }
        Batch batch = queue.get(queue.size() - 1);
        batch.parts.add(part);
        batch.weight += weight;
        for (RowWrite row : part.rows()) {
            batch.keys.add(row.key());
            queuedKeys.add(row.key());
            cacheWeight += row.key().weight();
            if (row.mode() == RowWrite.Mode.INSERT || row.mode() == RowWrite.Mode.EVENT) {
                expect(row.key(), StoredRow.ABSENT);
            }
            cache.computeIfAbsent(row.key(), this::fetch);
        }
        queueWeight += weight;
        if (queueWeight > Part.WEIGHT_MAX / 4) {
            flush();
        }
    }

    @Override
    public void expect(RowKey key, StoredRow stored) {
        cache.putIfAbsent(key, CompletableFuture.completedFuture(stored.withoutValue()));
    }

    @Override
    public StoredRow get(RowKey key) throws IOException {
        if (queuedKeys.contains(key)) {
            flush();
        }
        Entry entry = server.now().get(key.table(), key.bytes(), EntryDetail.AUTHOR);
        StoredRow stored = entry == null ? StoredRow.ABSENT : StoredRow.of(entry.revision());
        Entry.Author author = entry == null ? null : entry.author();
        if (author != null && isForeign(Author.parse(author.id()).principal())) {
            // What another principal has written must not become part of a row.
            stored = stored.withoutValue();
        }
        cache.put(key, CompletableFuture.completedFuture(stored.withoutValue()));
        return stored;
    }

    @Override
    public RowStore.Cursor scan(TableName table) throws IOException {
        flush();
        cache.clear();
        return RowStore.Cursor.of(server.now(), table);
    }

    /** Without authentication, writers cannot be told apart. */
    private boolean isForeign(String writer) throws IOException {
        if (!writer.isEmpty() && principal.isEmpty()) {
            principal = server.execute(AccountCalls.caller().orEmpty(ErrorCode.values()))
                    .orElse("");
        }
        return !writer.isEmpty() && !writer.equals(principal);
    }

    /** Writes what is queued, and a position that belongs to no part. */
    void store(Position next) throws IOException {
        flush();
        if (!next.equals(position)) {
            try {
                send(next, Author.NONE, List.of());
            } catch (RefusedException e) {
                throw new OvertakenException(requireConflict(e));
            }
        }
    }

    /** Records that the ledger may lack changes. A gap begins an epoch. */
    void recordGap(Position next, String cause) throws IOException {
        FollowState old = next.state();
        FollowState state =
                new FollowState(old.identity(), old.epoch() + 1, old.publication(), old.tables(), old.incidents());
        Map<String, String> details = Map.of(
                "cause",
                JsonText.quote(cause),
                "after",
                JsonText.quote(Source.lsnText(position == null ? 0 : position.lsn())));
        add(new Part(
                next.with(state.after(Part.GAP, cause)),
                Part.GAP,
                0,
                1,
                true,
                details,
                Author.NONE,
                List.of(),
                new Notes()));
        flush();
        progress.note("recorded a gap in '" + name.transactions() + "': " + cause);
    }

    void flush() throws IOException {
        for (Batch batch : queue) {
            write(batch);
        }
        queue.clear();
        queuedKeys.clear();
        queueWeight = 0;
        if (cacheWeight > CACHE_WEIGHT_MAX) {
            cache.clear();
            cacheWeight = 0;
        }
    }

    private void write(Batch batch) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                attempt(batch);
                return;
            } catch (RefusedException e) {
                RefusedException conflict = requireConflict(e);
                if (attempt == ATTEMPTS
                        || StoredRow.read(server.now(), positionKey).sequence() != sequence) {
                    throw new OvertakenException(conflict);
                }
                batch.keys.forEach(cache::remove);
            }
        }
    }

    private static RefusedException requireConflict(RefusedException refusal) {
        if (refusal.reason() != RefusedException.Reason.CONDITION_FAILED
                && refusal.reason() != RefusedException.Reason.TABLE_CHANGED) {
            throw refusal;
        }
        return refusal;
    }

    private void attempt(Batch batch) throws IOException {
        for (RowKey key : batch.keys) {
            cache.computeIfAbsent(key, this::fetch);
        }
        List<Write> writes = new ArrayList<>();
        List<Write> records = new ArrayList<>();
        for (Part part : batch.parts) {
            Notes notes = part.notes().copy();
            List<RowKey> written = new ArrayList<>();
            for (RowWrite row : part.rows()) {
                Write write = row.resolve(known(row.key()), known(row.origin()), notes);
                if (write != null) {
                    writes.add(write);
                    written.add(row.key());
                }
            }
            records.add(put(name.transactions(), part.key(), part.toJson(written, notes), null));
            progress.warnOf(notes);
        }
        int rows = writes.size();
        writes.addAll(records);
        Part last = batch.parts.get(batch.parts.size() - 1);
        boolean oneLedger = send(last.position(), last.author(), writes).transaction() == null;
        batch.keys.forEach(cache::remove);
        for (int i = 0; oneLedger && !last.kind().equals(Part.COPY) && i < rows; i++) {
            Write write = writes.get(i);
            expect(new RowKey(write.table(), write.key()), StoredRow.of(sequence + 1 + i, write.value()));
        }
        progress.wrote(rows);
    }

    /** The position comes first, because with shards only the first key's sequence is reported. */
    private WriteResult send(Position next, Author author, List<Write> writes) throws IOException {
        List<Write> all = new ArrayList<>(writes.size() + 2);
        all.add(put(name.position(), Position.KEY, next.toJson(), sequence));
        all.addAll(writes);
        if (position == null || !next.state().equals(position.state())) {
            all.add(put(name.position(), Position.STATE_KEY, next.state().toJson(), null));
        }
        WriteResult result;
        try {
            result = server.execute(IdempotentWriter.call(all, author, true));
        } catch (RefusedException e) {
            throw explained(e, all);
        }
        sequence = result.commit().sequence();
        position = next;
        return result;
    }

    /** The log keeps a refused row, so correcting it in PostgreSQL does not help. */
    private static RuntimeException explained(RefusedException refusal, List<Write> writes) {
        boolean rule = refusal.reason() == RefusedException.Reason.RULE_VIOLATED;
        if (!rule && refusal.reason() != RefusedException.Reason.DUPLICATE_VALUE) {
            return refusal;
        }
        String row = refusal.operations().stream()
                .findFirst()
                .map(writes::get)
                .map(write -> new RowKey(write.table(), write.key()).toString())
                .orElse("a row");
        return FollowException.refusal(
                "BlockDB refuses " + row + ": " + refusal.getMessage(),
                "The history needs each committed row, so "
                        + (rule ? "remove the rule with table alter --require ''" : "delete the unique index")
                        + ", and start the follower again");
    }

    private static Write put(TableName table, String key, byte[] value, @Nullable Long expected) {
        return new Write(table, key.getBytes(UTF_8), value, 0, 0, expected);
    }

    private StoredRow known(RowKey key) throws IOException {
        return Task.await(cache.computeIfAbsent(key, this::fetch));
    }

    private CompletableFuture<StoredRow> fetch(RowKey key) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return StoredRow.readQuickly(server.now(), key, sharded).withoutValue();
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                readers);
    }

    @Override
    public void close() {
        // Interrupting a reader between two attempts would cancel the whole command.
        cache.values().forEach(read -> read.cancel(false));
        readers.shutdown();
    }
}
