package io.blockdb.records;

import io.blockdb.base.DaemonThreads;
import io.blockdb.client.Key;
import io.blockdb.client.rows.StoredRecord;
import io.blockdb.records.LedgerException.Reason;
import io.blockdb.records.Markers.Delivery;
import io.blockdb.records.OutboxTable.LastMove;
import io.blockdb.records.OutboxTable.Row;
import io.blockdb.service.Bookkeeping;
import io.blockdb.service.SourceRecords;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Performs the outbox relay's delivery attempts: reads the oldest outbox rows, writes them to the ledger, makes them
 * durable, and deletes them. It keeps no position and takes no lock, so it may crash at any step, and several relays
 * may run at once. The package's comment describes each step.
 *
 * <p>The writes of each record stay in order for three reasons:
 * <ol>
 *   <li>A transaction inserts its outbox row while it holds the lock on the record's source row. The next writer
 *       therefore gets a higher {@code seq}, and a snapshot with the later row also has the earlier one, unless that is
 *       already durable in the ledger and deleted.
 *   <li>A row is sent only once the ledger has, and cannot lose, every earlier row of that snapshot with which it
 *       shares a record.
 *   <li>The deduplication marker rejects a row that arrives again, however late.
 * </ol>
 *
 * <p>Consecutive rows that share no record form a <i>group</i>. A group's rows are sent together, so that they share
 * fsyncs.
 *
 * <p>Threading: only the relay's thread calls {@link #moveSome}. The other methods are thread-safe.
 */
final class RowMover {
    private static final int THREADS = 32;
    private static final int GROUP_MAX = 256;
    private static final long WATERMARK_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Decoded(Row row, OutboxContent content) {}

    private final OutboxTable outbox;
    private final Backend ledger;
    private final Markers markers;

    /**
     * The threads that make all calls to the ledger, so that {@link #cancel} can interrupt them. The relay's own thread
     * is never interrupted, because an interrupt inside a JDBC driver can close the source database's files.
     */
    private final ThreadPoolExecutor ledgerExecutor = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            DaemonThreads.numbered("blockdb-relay-"));

    private final AtomicLong moved = new AtomicLong();
    private volatile Instant completeUntil = Instant.now();

    /**
     * The source's id and the id of its ledger, as last read from the source. Null until {@link #requirePairing} has
     * run.
     */
    private OutboxTable.@Nullable Pairing pairing;

    /**
     * A cache of the ledger keys that register this source as a writer of a table. Cleared whenever a watermark is
     * written, and when the source's id changes.
     */
    private final Set<String> registeredTables = new HashSet<>();

    private long nextWatermarkNanos = System.nanoTime();

    RowMover(OutboxTable outbox, Backend ledger) {
        this.outbox = outbox;
        this.ledger = ledger;
        this.markers = new Markers(ledger);
        ledgerExecutor.allowCoreThreadTimeOut(true);
    }

    long moved() {
        return moved.get();
    }

    /**
     * Returns the watermark: the time of the oldest row that was last seen pending, or the start of the last attempt
     * that left no row pending. It does not advance while either database hangs.
     */
    Instant completeUntil() {
        return completeUntil;
    }

    /**
     * Runs one delivery attempt, and returns whether more rows may be pending. If a row fails, the rows before it are
     * still delivered and deleted, and then the failure is thrown.
     */
    boolean moveSome() {
        Instant began = Instant.now();
        OutboxTable.Rows rows = outbox.read();
        boolean watermarkIsDue = System.nanoTime() - nextWatermarkNanos >= 0
                && !(rows.oldest().isEmpty() && rows.before().moves() == 0);
        if (!rows.oldest().isEmpty()) {
            completeUntil = decode(rows.oldest().get(0)).content().time();
        }
        if (!rows.oldest().isEmpty() || watermarkIsDue) {
            requirePairing();
            if (rows.before().source() != 0 && rows.before().source() != sourceId()) {
                // An operator has unbound the source from its ledger since the read. Start over, because the former
                // ledger's marker ids would look like a loss.
                return true;
            }
            requireNoLoss(rows.before());
        }
        if (!rows.oldest().isEmpty()) {
            List<Row> written = new ArrayList<>();
            try {
                writeInGroups(rows.oldest(), written);
            } finally {
                syncAndDelete(written, rows.before());
            }
        }
        if (!rows.more()) {
            completeUntil = began;
        }
        if (watermarkIsDue) {
            resultOf(ledgerExecutor.submit(() -> markers.writeReached(sourceId(), completeUntil)));
            registeredTables.clear();
            nextWatermarkNanos = System.nanoTime() + WATERMARK_INTERVAL_NANOS;
        }
        return rows.more();
    }

    /**
     * Records in the ledger that this source writes the row's tables. Without that record, a query on such a table
     * would not warn that changes may still be pending in the source.
     */
    private void registerTables(OutboxContent content) {
        String suffix = content instanceof RowTransaction ? SourceRecords.ROWS_SUFFIX : "";
        for (String table : content.tables()) {
            String id = SourceRecords.TABLE_PREFIX + table + "/" + sourceId() + suffix;
            if (!registeredTables.contains(id)) {
                resultOf(ledgerExecutor.submit(() -> markers.writeTable(id, content.time())));
                registeredTables.add(id);
            }
        }
    }

    /**
     * Binds the source to this ledger on first use, and throws if it is bound to another. Two ledgers would each get
     * part of the history, for example if each instance of an application embedded its own.
     */
    private void requirePairing() {
        String found = resultOf(ledgerExecutor.submit(markers::targetId));
        OutboxTable.Pairing before = pairing;
        if (before == null || !found.equals(before.ledger())) {
            sync(List.of(Bookkeeping.SOURCE_KEY));
        }
        OutboxTable.Pairing now = outbox.target(found);
        if (before == null || before.source() != now.source()) {
            registeredTables.clear();
        }
        pairing = now;
        if (!found.equals(now.ledger())) {
            throw new LedgerException(
                    Reason.REFUSED,
                    "this outbox belongs to another ledger: blockdb_outbox_target has the id " + now.ledger()
                            + ", and this ledger has " + found
                            + ". Give all relays the same directory or server. If this is a copy of that ledger from"
                            + " before the first relayed change, it has lost transactions: record that as"
                            + " docs/develop/outbox.md describes. To continue in this ledger without the earlier"
                            + " history, run: DELETE FROM blockdb_outbox_target",
                    null);
        }
    }

    private long sourceId() {
        return Objects.requireNonNull(pairing).source();
    }

    /**
     * Throws if the ledger has lost delivered rows, after recording the loss. If delivery continued, the history would
     * attribute the lost changes to each record's next user.
     */
    private void requireNoLoss(LastMove before) {
        resultOf(ledgerExecutor.submit(() -> new LossCheck(markers, sourceId(), before).run()));
    }

    /**
     * Checks that the ledger still has the given markers, and returns the newest in each shard. If this throws, the
     * next attempt's {@link LossCheck} determines whether an already deleted row was lost, and records that.
     */
    private List<String> requireKept(List<String> ids) {
        return resultOf(ledgerExecutor.submit(() -> markers.requireKept(ids)));
    }

    private void writeInGroups(List<Row> rows, List<Row> written) {
        while (written.size() < rows.size()) {
            List<Decoded> decoded = firstGroup(rows.subList(written.size(), rows.size()));
            decoded.forEach(each -> registerTables(each.content()));
            List<Delivery> group = resultOf(ledgerExecutor.submit(() -> deliveries(decoded)));
            int done = resultOf(ledgerExecutor.submit(() -> markers.writeSome(group)));
            group.subList(0, done).forEach(each -> written.add(each.row()));
            write(group.subList(done, group.size()), written);
            if (ledger.mayLoseWrites()) {
                sync(group.stream().map(each -> each.row().id()).toList());
            }
        }
    }

    /**
     * Builds the ledger batch for each row of a group. Rows of format 2 are first compared with the ledger; they share
     * no record, so one read serves them all.
     */
    private List<Delivery> deliveries(List<Decoded> group) {
        List<OutboxContent> compared = group.stream()
                .map(Decoded::content)
                .filter(RowTransaction.class::isInstance)
                .toList();
        if (compared.stream().anyMatch(each -> each.tables().contains(Reasons.TABLE))) {
            Reasons.prepare(ledger);
        }
        compared.stream().flatMap(each -> each.tables().stream()).distinct().forEach(ledger::requireTableForRows);
        Map<Key, StoredRecord> records = ledger.findAll(
                compared.stream().flatMap(each -> each.keys().stream()).toList());
        return group.stream()
                .map(each -> each.content() instanceof RowTransaction changes
                        ? RowComparison.of(ledger, each.row(), changes, records)
                        : new Delivery(each.row(), (SourceTransaction) each.content(), Map.of()))
                .toList();
    }

    private static List<Decoded> firstGroup(List<Row> rows) {
        List<Decoded> group = new ArrayList<>();
        Set<Key> keys = new HashSet<>();
        for (Row row : rows.subList(0, Math.min(GROUP_MAX, rows.size()))) {
            Optional<OutboxContent> next = OutboxContent.decode(row.content());
            if (next.isEmpty() || !next.get().keys().stream().allMatch(keys::add)) {
                break;
            }
            group.add(new Decoded(row, next.get()));
        }
        return group.isEmpty() ? List.of(decode(rows.get(0))) : group;
    }

    private static Decoded decode(Row row) {
        return new Decoded(
                row,
                OutboxContent.decode(row.content())
                        .orElseThrow(() -> new LedgerException(
                                Reason.REFUSED,
                                name(row)
                                        + " cannot be read: it was edited, or a newer release wrote it. Correct its content, or upgrade the relay",
                                null)));
    }

    /**
     * Writes rows individually and in parallel. Appends them to {@code written} in order as the ledger acknowledges
     * them, and throws at the first that fails.
     */
    private void write(List<Delivery> group, List<Row> written) {
        List<Future<?>> sent = new ArrayList<>();
        group.forEach(each -> sent.add(ledgerExecutor.submit(() -> markers.write(each))));
        for (int i = 0; i < group.size(); i++) {
            Row row = group.get(i).row();
            try {
                resultOf(sent.get(i));
            } catch (LedgerException e) {
                // Writes in flight may still commit. The next attempt then finds their markers.
                sent.forEach(each -> each.cancel(false));
                throw new LedgerException(e.reason(), name(row) + " waits: " + e.getMessage(), e);
            }
            written.add(row);
        }
    }

    private void syncAndDelete(List<Row> written, LastMove before) {
        if (!written.isEmpty()) {
            List<String> ids =
                    new ArrayList<>(sync(written.stream().map(Row::id).toList()));
            // Check the previous markers again, because the delete overwrites their ids. The ledger may have been
            // restored since the loss check, and the client's retries would hide that.
            ids.addAll(before.ids());
            outbox.delete(sourceId(), written, before, requireKept(ids));
            moved.addAndGet(written.size());
        }
    }

    private List<String> sync(List<String> ids) {
        return resultOf(ledgerExecutor.submit(() -> markers.requireSynced(ids)));
    }

    private static String name(Row row) {
        return "the row of blockdb_outbox with seq " + row.seq() + " and id " + row.id();
    }

    private static <T> T resultOf(Future<T> call) {
        try {
            return call.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the relay was interrupted", e);
        }
    }

    /**
     * Interrupts the running calls to the ledger and cancels the queued ones, so that {@link #moveSome} fails promptly.
     */
    void cancel() {
        ledgerExecutor.shutdownNow().forEach(waiting -> ((Future<?>) waiting).cancel(false));
    }
}
