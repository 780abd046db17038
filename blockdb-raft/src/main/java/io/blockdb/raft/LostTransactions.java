package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerFeed;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Revision;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.DoneRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.placement.Holder;
import io.blockdb.raft.placement.TransactionRemains;
import io.blockdb.raft.placement.TransactionRemains.Loss;
import io.blockdb.raft.placement.TransactionRemains.State;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the report of cross-shard transactions that survive only in some of their shards. After a restore or recovery,
 * the copies of different shards may end at different times, so one shard may contain a transaction that another lacks.
 * docs/operate/shards.md shows the report file.
 *
 * <p>Threading: not thread-safe.
 */
final class LostTransactions {
    private static final Logger LOG = LoggerFactory.getLogger(LostTransactions.class);

    /** How many transactions are described, and held in memory, at a time. */
    private static final int PAGE_SIZE = 100;

    /**
     * The soft limit of one response, in characters of write descriptions. The transaction that reaches the limit is
     * the last one included.
     */
    private static final int RESPONSE_CHARS_MAX = 256 << 10;

    private final List<Holder> holders;
    private final List<Long> entries;

    /**
     * Creates a report over the best copy of each shard.
     *
     * @param holders for each shard, the server that has the best copy
     * @param entries for each shard, the number of entries in that copy
     */
    LostTransactions(List<Holder> holders, List<Long> entries) {
        this.holders = holders;
        this.entries = entries;
    }

    /** Atomically replaces {@code file} with the report. Writes nothing if all transactions are complete. */
    void report(Path file) throws IOException {
        SortedSet<String> broken = new TreeSet<>();
        for (int shard = 0; shard < holders.size(); shard++) {
            broken.addAll(holders.get(shard).brokenTransactions(shard, entries));
        }
        if (broken.isEmpty()) {
            return;
        }
        List<String> ids = List.copyOf(broken);
        try (AtomicOutputFile written = new AtomicOutputFile(file)) {
            for (int from = 0; from < ids.size(); from += PAGE_SIZE) {
                List<String> page = ids.subList(from, Math.min(ids.size(), from + PAGE_SIZE));
                written.out().write(describe(page).getBytes(UTF_8));
            }
            written.complete();
        }
        ids.forEach(id -> LOG.warn("transaction {} was committed, but a shard has lost its part", id));
        LOG.warn("{} transactions are incomplete, and need to be corrected; {} lists them", ids.size(), file);
    }

    private String describe(List<String> ids) throws IOException {
        List<List<TransactionRemains>> byShard = new ArrayList<>();
        for (int shard = 0; shard < holders.size(); shard++) {
            byShard.add(fetchRemains(shard, ids));
        }
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < ids.size(); i++) {
            text.append(ids.get(i)).append('\n');
            lines(byShard, i).forEach(line -> text.append("  ").append(line).append('\n'));
        }
        return text.toString();
    }

    /**
     * Fetches what one shard has of each transaction, in the order of {@code ids}. Returns an empty list if the shard's
     * server does not support the call, as in an older release.
     */
    private List<TransactionRemains> fetchRemains(int shard, List<String> ids) throws IOException {
        List<TransactionRemains> all = new ArrayList<>();
        try {
            while (all.size() < ids.size()) {
                all.addAll(holders.get(shard).remains(shard, ids.subList(all.size(), ids.size()), entries));
            }
            return Collections.unmodifiableList(all);
        } catch (NotServedException e) {
            LOG.debug("the server with shard {} does not describe transactions", shard, e);
            return List.of();
        }
    }

    private static List<String> lines(List<List<TransactionRemains>> byShard, int index) {
        boolean decided = byShard.stream()
                .anyMatch(shard -> !shard.isEmpty() && shard.get(index).state() == State.DECIDED);
        boolean allResponded = byShard.stream().noneMatch(List::isEmpty);
        List<String> lines = new ArrayList<>();
        Set<String> missing = new LinkedHashSet<>();
        for (int shard = 0; shard < byShard.size(); shard++) {
            if (byShard.get(shard).isEmpty()) {
                lines.add("unknown in shard " + shard + ": its server did not say, and may be of an older release");
                continue;
            }
            TransactionRemains remains = byShard.get(shard).get(index);
            String fate =
                    remains.state() != State.PREPARED || decided ? "survived" : allResponded ? "missing" : "unknown";
            for (String write : remains.writes()) {
                lines.add(fate + " in shard " + shard + ": " + write);
            }
            remains.losses()
                    .forEach(loss -> missing.add("missing in shard " + loss.shard() + ": " + describeLoss(loss)));
        }
        lines.addAll(missing);
        return lines;
    }

    private static String describeLoss(Loss loss) {
        return switch (loss.writes()) {
            case -1 -> "the commit, with all writes to this shard";
            case 0 -> "a part that only read";
            case 1 -> "1 write";
            default -> loss.writes() + " writes";
        };
    }

    // ---- On the server that holds a shard

    /**
     * Describes what a local shard has of each transaction, for {@link Holder#remains}. The result covers only a prefix
     * of {@code ids} if the response size limit is reached.
     */
    static List<TransactionRemains> remainsIn(BlockDb shard, List<String> ids, List<Long> entries) throws IOException {
        List<TransactionRemains> found = new ArrayList<>();
        for (long length = 0; found.size() < ids.size() && length < RESPONSE_CHARS_MAX; ) {
            TransactionRemains remains = remainsIn(shard, ids.get(found.size()), entries);
            found.add(remains);
            length += remains.writes().stream().mapToLong(String::length).sum();
        }
        return found;
    }

    private static TransactionRemains remainsIn(BlockDb shard, String id, List<Long> entries) throws IOException {
        Revision outcome = shard.shard().outcome(id);
        if (outcome == null) {
            return shard.shard().open(shard.snapshot()).stream()
                    .filter(part -> part.transaction().equals(id))
                    .map(part -> new TransactionRemains(State.PREPARED, describePreparedWrites(part), List.of()))
                    .findAny()
                    .orElse(new TransactionRemains(State.NONE, List.of(), List.of()));
        }
        ShardLayout layout = Objects.requireNonNull(shard.shard().layout());
        byte[] value = Objects.requireNonNull(outcome.value());
        CommitRecord decision = CommitRecord.parse(value);
        if (decision != null) {
            List<Loss> losses = decision.parts().stream()
                    .filter(part -> part.prepared() >= entries.get(layout.shardOf(part.ledger())))
                    .map(part -> new Loss(layout.shardOf(part.ledger()), part.entries()))
                    .toList();
            return new TransactionRemains(State.DECIDED, writesBefore(shard, outcome, decision.entries()), losses);
        }
        DoneRecord done = DoneRecord.parse(value);
        if (done == null) {
            return new TransactionRemains(State.NONE, List.of(), List.of());
        }
        int home = layout.shardOf(done.home());
        return new TransactionRemains(
                State.WRITTEN,
                writesBefore(shard, outcome, done.entries()),
                done.decision() >= entries.get(home) ? List.of(new Loss(home, -1)) : List.of());
    }

    /**
     * Describes the {@code count} writes of a transaction, which directly precede its outcome entry in the same block.
     */
    private static List<String> writesBefore(BlockDb shard, Revision outcome, int count) throws IOException {
        LedgerBlock block = new LedgerFeed(shard.engine()).block(outcome.sequence());
        List<String> writes = new ArrayList<>();
        for (long sequence = outcome.sequence() - count; sequence < outcome.sequence(); sequence++) {
            EntryLeaf leaf = block.leaf((int) (sequence - block.header().firstSequence()));
            String kind = leaf.kind() == EntryLeaf.KIND_PUT ? "put" : "delete";
            writes.add(describeWrite(kind, leaf.table(), leaf.key()) + ", sequence " + sequence);
        }
        return writes;
    }

    private static List<String> describePreparedWrites(OpenPart part) {
        return part.keys().writtenTables().stream()
                .sorted()
                .flatMap(table -> part.keys().written(table).stream().map(key -> describeWrite("write", table, key)))
                .toList();
    }

    private static String describeWrite(String kind, TableName table, byte[] key) {
        return kind + " " + KeyText.of(key) + " in table " + table;
    }
}
