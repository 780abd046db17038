package io.blockdb.cli.cluster;

import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Engine;
import io.blockdb.db.LedgerEntries;
import io.blockdb.db.LedgerFork;
import io.blockdb.db.Options;
import io.blockdb.proof.ShardLayout;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * {@code cluster compare}: lists the entries in which two divergent histories of a ledger differ after a split brain.
 */
@Command(
        name = "compare",
        description = "List the entries that diverged in a split brain.",
        footer = {
            "",
            "Without OTHER, lists the entries in this directory that are not in the conflicting history that its",
            "server detected. With OTHER, lists the entries of both directories after their last common block. The",
            "servers can keep running. The output includes the commands that reapply each side's erasures, legal",
            "holds, retention extensions, permission revocations and key retirements.",
            "",
            "Exit code 1: entries differ, or a shard could not be compared.",
            "",
            "Examples:",
            "  blockdb-cli -d node1_data cluster compare",
            "  blockdb-cli -d node1_data cluster compare node2_data --output csv"
        })
final class ClusterCompareCommand extends RecordsCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("history", "HISTORY"),
            Column.number("shard", "SHARD"),
            Column.number("sequence_number", "SEQUENCE"),
            Column.time("timestamp", "TIME"),
            Column.text("kind", "KIND"),
            Column.text("table", "TABLE"),
            Column.text("author", ""),
            Column.time("expires_at", ""),
            Column.bytes("key", "KEY"),
            Column.bytes("value", "VALUE"));

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "OTHER",
            description = "A data directory with the other history.")
    private @Nullable Path other;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        root().requireDirectory("cluster compare", "run it on the machine of the member");
        if (other != null && isOwnDirectory(other)) {
            throw new UsageException(
                    "nothing was compared: " + other + " is this member's directory. Name that of another member");
        }
        ShardDirectories own = new ShardDirectories(root().directory(), Options.defaults());
        ShardDirectories theirs = other == null ? null : new ShardDirectories(other, Options.defaults());
        boolean same = true;
        try (BlockDb first = own.open(0);
                Rows rows = Rows.of(format, session(), COLUMNS)) {
            ShardLayout layout = first.shard().layout();
            for (int shard = 0; shard < (layout == null ? 1 : layout.count()); shard++) {
                if (shard > 0
                        && !(own.held().contains(shard)
                                && (theirs == null || theirs.held().contains(shard)))) {
                    messages().note("shard " + shard + " was not compared: run this on members that hold it");
                    same = false;
                    continue;
                }
                try (BlockDb ledger = own.open(shard)) {
                    same &= theirs == null ? listRecorded(rows, shard, ledger) : listBoth(rows, shard, ledger, theirs);
                }
            }
        }
        return same ? ExitCode.DONE : ExitCode.NO;
    }

    private boolean listRecorded(Rows rows, int shard, BlockDb ledger) throws IOException {
        LedgerFork fork = LedgerFork.read(root().directory(), shard);
        if (fork == null) {
            messages()
                    .note(
                            (ledger.shard().layout() == null ? "the ledger" : "shard " + shard)
                                    + " was not compared: its server has recorded no other history. Name a directory that has one");
        }
        return fork != null && list(rows, "this", shard, ledger, fork) == 0;
    }

    private boolean listBoth(Rows rows, int shard, BlockDb own, ShardDirectories others) throws IOException {
        try (BlockDb theirs = others.open(shard)) {
            Engine engine = theirs.engine();
            if (!Objects.equals(own.engine().ledgerId(), engine.ledgerId())) {
                throw new UsageException(other + " holds ledger " + engine.ledgerId() + ", expected "
                        + own.engine().ledgerId() + ": name a directory of the same database");
            }
            LedgerFork fork = LedgerFork.find(
                    own.engine(),
                    engine.publishedBlocks(),
                    blocks -> engine.pointAt(blocks).lastHash());
            return list(rows, "this", shard, own, fork) + list(rows, "other", shard, theirs, fork) == 0;
        }
    }

    /**
     * Prints a ledger's entries after a fork, and returns their number. It also prints the commands that reapply
     * protections such as erasures and legal holds, in case this history is discarded.
     *
     * @param history the label of this side of the fork: "this" or "other"
     */
    private long list(Rows rows, String history, long shard, BlockDb ledger, LedgerFork fork) throws IOException {
        long count = 0;
        try (LedgerEntries entries = fork.entries(ledger.engine())) {
            for (; entries.next(); count++) {
                long sequence = entries.sequence();
                String author = ledger.authorOf(sequence);
                rows.add(
                        history,
                        shard,
                        sequence,
                        ledger.blockOf(sequence).timestamp(),
                        entries.isDelete() ? "delete" : "put",
                        entries.table().toString(),
                        author.isEmpty() ? null : author,
                        entries.expiresAt() == 0 ? null : entries.expiresAt(),
                        entries.key(),
                        entries.isDelete() ? null : entries.value());
            }
        }
        String condition = "if you give up " + (history.equals("this") ? "this" : "the other") + " history, run '";
        fork.protections(ledger, command -> messages().note(condition + Text.printable(command) + "'"));
        return count;
    }

    private boolean isOwnDirectory(Path directory) throws IOException {
        Path own = root().directory();
        return Files.exists(own) && Files.exists(directory) && Files.isSameFile(own, directory);
    }
}
