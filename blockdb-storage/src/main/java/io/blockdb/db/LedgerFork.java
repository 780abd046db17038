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
 * The point at which a local replica diverges from another history of the same ledger. A member that detects a fork in
 * shard N stores the two numbers in the file {@code raft/FORK-N}, as text separated by a space.
 *
 * @param commonBlocks the number of blocks in the common prefix of both histories
 * @param ownEntries the number of entries that the local replica has after that prefix
 * @hidden
 */
@Internal
public record LedgerFork(long commonBlocks, long ownEntries) {
    private static final Pattern TEXT = Pattern.compile("([0-9]{1,18}) ([0-9]{1,18})\n");

    /** Looks up block hashes in the other history. */
    @FunctionalInterface
    public interface BlockHashes {
        /** Returns the hash of the last of the first {@code blocks} blocks, which has height {@code blocks - 1}. */
        Hash after(long blocks) throws IOException;
    }

    /**
     * Finds the longest common prefix of the two histories by binary search. This works because a block's hash covers
     * all earlier blocks.
     */
    public static LedgerFork find(Engine own, long otherBlocks, BlockHashes other) throws IOException {
        LedgerPoint head = own.head();
        if (head == null) {
            return new LedgerFork(0, 0);
        }
        long common = 0;
        for (long upperBound = Math.min(head.blocks(), otherBlocks); common < upperBound; ) {
            long middle = (common + upperBound + 1) / 2;
            if (own.pointAt(middle).lastHash().equals(other.after(middle))) {
                common = middle;
            } else {
                upperBound = middle - 1;
            }
        }
        return new LedgerFork(common, head.entries() - own.pointAt(common).entries());
    }

    /** Returns an iterator over the local replica's entries after the fork. The caller must close it. */
    public LedgerEntries entries(Engine own) throws IOException {
        own.requireWhole();
        return new LedgerEntries(own.blocksFrom(commonBlocks), Long.MAX_VALUE, 0, null);
    }

    /**
     * Lists the CLI commands that repeat, in the other history, what the local replica did after the fork to protect
     * data, such as erasures and legal holds. They are passed to {@code commands} in ledger order.
     */
    public void protections(BlockDb own, Consumer<String> commands) throws IOException {
        if (commonBlocks == 0) {
            return;
        }
        ShardLayout layout = own.shard().layout();
        boolean isFirstShard =
                layout == null || Objects.equals(layout.ledger(0), own.engine().ledgerId());
        ForkCommands forkCommands = new ForkCommands(
                own.snapshotAt(commonBlocks - 1)::get,
                own.engine().pointAt(commonBlocks).entries());
        try (LedgerEntries entries = entries(own.engine())) {
            while (entries.next()) {
                TableName table = entries.table();
                if (table.isSystem() && (isFirstShard || !ForkCommands.FOR_ALL_SHARDS.contains(table))) {
                    forkCommands.of(table, entries.key(), entries.value()).forEach(commands);
                }
            }
        }
    }

    /** Reads the fork that a member has stored for a shard. Returns null if the file is missing or malformed. */
    public static @Nullable LedgerFork read(Path dataDirectory, int shard) throws IOException {
        Matcher text = TEXT.matcher(new String(MemberFiles.read(file(dataDirectory, shard)), UTF_8));
        return text.matches() ? new LedgerFork(Long.parseLong(text.group(1)), Long.parseLong(text.group(2))) : null;
    }

    /** Stores this fork durably for the given shard. */
    public void write(Path dataDirectory, int shard) throws IOException {
        AtomicOutputFile.writeDurably(
                file(dataDirectory, shard), (commonBlocks + " " + ownEntries + "\n").getBytes(UTF_8));
    }

    /** Deletes the stored fork of a shard, if there is one. */
    public static void delete(Path dataDirectory, int shard) throws IOException {
        MemberFiles.deleteIfExists(file(dataDirectory, shard));
    }

    private static Path file(Path dataDirectory, int shard) {
        return dataDirectory.resolve("raft/FORK-" + shard);
    }
}
