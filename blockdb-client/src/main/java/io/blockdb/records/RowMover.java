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
 * Moves the oldest rows of an outbox to the ledger: it reads, writes, syncs and deletes. It keeps no position and takes
 * no lock, so it may die at any step, and several may run at once.
 *
 * <p>A record's writes keep their order for three reasons:
 *
 * <ol>
 *   <li>A transaction inserts its row while it holds the record's lock. So the next one gets a higher {@code seq}, and
 *       a snapshot that has the later row has the earlier one too, unless that is synced and deleted.
 *   <li>A row is sent only after the ledger has, and cannot lose, each earlier row of that snapshot with which it
 *       shares a record.
 *   <li>The marker refuses a row that arrives again, however late.
 * </ol>
 *
 * <p>Neighbours that share no record form a <i>group</i>. They are sent at the same time, so that they share their
 * syncs.
 *
 * <p>Threading: one thread calls {@link #moveSome}, and any thread the other methods.
 */
final class RowMover {
    private static final int THREADS = 32;
    private static final int GROUP_MAX = 256;
    private static final long PROGRESS_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Decoded(Row row, OutboxContent content) {}

    private final OutboxTable outbox;
    private final Backend ledger;
    private final Markers markers;

    /**
     * Makes all calls to the ledger, so that they can be interrupted. An interrupt in a JDBC driver can close the
     * source's files.
     */
    private final ThreadPoolExecutor callers = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            DaemonThreads.numbered("blockdb-relay-"));

    private final AtomicLong moved = new AtomicLong();
    private volatile Instant completeUntil = Instant.now();

    /** As the outbox has last named it. Null until {@link #requirePairing} has run. */
    private OutboxTable.@Nullable Pairing pairing;

    /** The keys by which the ledger has recently confirmed that this source writes a table. */
    private final Set<String> knownTables = new HashSet<>();

    private long nextProgressAt = System.nanoTime();

    RowMover(OutboxTable outbox, Backend ledger) {
        this.outbox = outbox;
        this.ledger = ledger;
        this.markers = new Markers(ledger);
        callers.allowCoreThreadTimeOut(true);
    }

    long moved() {
        return moved.get();
    }

    /**
     * The time of the first row that was seen waiting, or when none was. It stands still while either database hangs.
     */
    Instant completeUntil() {
        return completeUntil;
    }

    /** Returns whether more rows may be waiting. If a row fails, those before it are still moved. */
    boolean moveSome() {
        Instant began = Instant.now();
        OutboxTable.Rows rows = outbox.read();
        boolean progressIsDue = System.nanoTime() - nextProgressAt >= 0
                && !(rows.oldest().isEmpty() && rows.before().moves() == 0);
        if (!rows.oldest().isEmpty()) {
            completeUntil = decode(rows.oldest().get(0)).content().time();
        }
        if (!rows.oldest().isEmpty() || progressIsDue) {
            requirePairing();
            if (rows.before().source() != 0 && rows.before().source() != sourceId()) {
                // An operator has ended the pairing since the read. The ids of the former ledger would look like a
                // loss.
                return true;
            }
            requireNoLoss(rows.before());
        }
        if (!rows.oldest().isEmpty()) {
            List<Row> written = new ArrayList<>();
            try {
                writeInGroups(rows.oldest(), written);
            } finally {
                remove(written, rows.before());
            }
        }
        if (!rows.more()) {
            completeUntil = began;
        }
        if (progressIsDue) {
            resultOf(callers.submit(() -> markers.writeReached(sourceId(), completeUntil)));
            knownTables.clear();
            nextProgressAt = System.nanoTime() + PROGRESS_NANOS;
        }
        return rows.more();
    }

    /** Without such a marker, an answer about a table would not say that its changes may be waiting in the source. */
    private void registerTables(OutboxContent content) {
        String suffix = content instanceof RowTransaction ? SourceRecords.ROWS_SUFFIX : "";
        for (String table : content.tables()) {
            String id = SourceRecords.TABLE_PREFIX + table + "/" + sourceId() + suffix;
            if (!knownTables.contains(id)) {
                resultOf(callers.submit(() -> markers.writeTable(id, content.time())));
                knownTables.add(id);
            }
        }
    }

    /**
     * Two ledgers would each get a part of the history, for example if each instance of an application embeds its own.
     */
    private void requirePairing() {
        String found = resultOf(callers.submit(markers::targetId));
        OutboxTable.Pairing before = pairing;
        if (before == null || !found.equals(before.ledger())) {
            sync(List.of(Bookkeeping.SOURCE_KEY));
        }
        OutboxTable.Pairing now = outbox.target(found);
        if (before == null || before.source() != now.source()) {
            knownTables.clear();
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

    /** After a gap, the history would show the lost changes as those of the next user. */
    private void requireNoLoss(LastMove before) {
        resultOf(callers.submit(() -> new LossCheck(markers, sourceId(), before).run()));
    }

    /**
     * If this fails, the next attempt finds out whether a row is lost that the outbox no longer has, and records that.
     */
    private List<String> requireKept(List<String> ids) {
        return resultOf(callers.submit(() -> markers.requireKept(ids)));
    }

    private void writeInGroups(List<Row> rows, List<Row> written) {
        while (written.size() < rows.size()) {
            List<Decoded> decoded = firstGroup(rows.subList(written.size(), rows.size()));
            decoded.forEach(each -> registerTables(each.content()));
            List<Delivery> group = resultOf(callers.submit(() -> deliveries(decoded)));
            int done = resultOf(callers.submit(() -> markers.writeSome(group)));
            group.subList(0, done).forEach(each -> written.add(each.row()));
            write(group.subList(done, group.size()), written);
            if (ledger.mayLoseWrites()) {
                sync(group.stream().map(each -> each.row().id()).toList());
            }
        }
    }

    /**
     * Rows of format 2 are compared with the ledger. The rows of a group share no record, so one reading serves them
     * all.
     */
    private List<Delivery> deliveries(List<Decoded> group) {
        List<OutboxContent> compared = group.stream()
                .map(Decoded::content)
                .filter(RowTransaction.class::isInstance)
                .toList();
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

    /** Adds the rows to a list as the ledger confirms them, up to the first that fails. */
    private void write(List<Delivery> group, List<Row> written) {
        List<Future<?>> sent = new ArrayList<>();
        group.forEach(each -> sent.add(callers.submit(() -> markers.write(each))));
        for (int i = 0; i < group.size(); i++) {
            Row row = group.get(i).row();
            try {
                resultOf(sent.get(i));
            } catch (LedgerException e) {
                // Writes that are under way may still arrive. The next attempt finds their markers.
                sent.forEach(each -> each.cancel(false));
                throw new LedgerException(e.reason(), name(row) + " waits: " + e.getMessage(), e);
            }
            written.add(row);
        }
    }

    private void remove(List<Row> written, LastMove before) {
        if (!written.isEmpty()) {
            List<String> ids =
                    new ArrayList<>(sync(written.stream().map(Row::id).toList()));
            // The client's retries can hide a restore since the first check, and the delete replaces these ids.
            ids.addAll(before.ids());
            outbox.delete(sourceId(), written, before, requireKept(ids));
            moved.addAndGet(written.size());
        }
    }

    private List<String> sync(List<String> ids) {
        return resultOf(callers.submit(() -> markers.requireSynced(ids)));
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

    /** Ends the calls to the ledger, so that {@link #moveSome} fails soon. */
    void cancel() {
        callers.shutdownNow().forEach(waiting -> ((Future<?>) waiting).cancel(false));
    }
}
