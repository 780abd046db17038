package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.restore.ForkCommands;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Where a copy of a ledger leaves another history of it. A member that meets such a history records the two numbers in
 * {@code raft/FORK-N} for shard N, as text with a space between them.
 *
 * @param commonBlocks how many blocks both have
 * @param ownEntries how many entries the copy has after those
 * @hidden
 */
@Internal
public record LedgerFork(long commonBlocks, long ownEntries) {
    private static final Pattern TEXT = Pattern.compile("([0-9]{1,18}) ([0-9]{1,18})\n");

    /** The other history. */
    @FunctionalInterface
    public interface BlockHashes {
        /** The hash of the last of its first blocks. */
        Hash after(long blocks) throws IOException;
    }

    /** Finds the fork by bisection. A block's hash covers all blocks before it. */
    public static LedgerFork find(Engine own, long otherBlocks, BlockHashes other) throws IOException {
        LedgerPoint head = own.head();
        if (head == null) {
            return new LedgerFork(0, 0);
        }
        long common = 0;
        for (long most = Math.min(head.blocks(), otherBlocks); common < most; ) {
            long middle = (common + most + 1) / 2;
            if (own.pointAt(middle).lastHash().equals(other.after(middle))) {
                common = middle;
            } else {
                most = middle - 1;
            }
        }
        return new LedgerFork(common, head.entries() - own.pointAt(common).entries());
    }

    /** The entries of the copy after the fork. The caller closes the result. */
    public LedgerEntries entries(Engine own) throws IOException {
        own.requireWhole();
        return new LedgerEntries(own.blocksFrom(commonBlocks), Long.MAX_VALUE, 0, null);
    }

    /** Passes on, in order, the commands that repeat the copy's erasures and other protections in the other history. */
    public void protections(BlockDb own, Consumer<String> commands) throws IOException {
        if (commonBlocks == 0) {
            return;
        }
        ShardLayout layout = own.shard().layout();
        boolean first =
                layout == null || Objects.equals(layout.ledger(0), own.engine().ledgerId());
        ForkCommands repeat = new ForkCommands(
                own.snapshotAt(commonBlocks - 1)::get,
                own.engine().pointAt(commonBlocks).entries());
        try (LedgerEntries entries = entries(own.engine())) {
            while (entries.next()) {
                TableName table = entries.table();
                if (table.isSystem() && (first || !ForkCommands.FOR_ALL_SHARDS.contains(table))) {
                    repeat.of(table, entries.key(), entries.value()).forEach(commands);
                }
            }
        }
    }

    /** What a member has recorded for a shard. Null if there is no record, or a damaged one. */
    public static @Nullable LedgerFork read(Path dataDirectory, int shard) throws IOException {
        Matcher text = TEXT.matcher(new String(MemberFiles.read(file(dataDirectory, shard)), UTF_8));
        return text.matches() ? new LedgerFork(Long.parseLong(text.group(1)), Long.parseLong(text.group(2))) : null;
    }

    /** Records the fork of a shard. */
    public void write(Path dataDirectory, int shard) throws IOException {
        AtomicOutputFile.writeDurably(
                file(dataDirectory, shard), (commonBlocks + " " + ownEntries + "\n").getBytes(UTF_8));
    }

    /** Deletes the record of a shard. */
    public static void delete(Path dataDirectory, int shard) throws IOException {
        MemberFiles.deleteIfExists(file(dataDirectory, shard));
    }

    private static Path file(Path dataDirectory, int shard) {
        return dataDirectory.resolve("raft/FORK-" + shard);
    }
}
