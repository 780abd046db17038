package io.blockdb.cli.cluster;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.BlockDb;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code cluster choose}: resolves a split brain on a stopped server, by choosing which of two divergent histories to
 * keep.
 */
@Command(
        name = "choose",
        description = "Resolve a split brain by choosing which history to keep.",
        footer = {
            "",
            "Run this command on the data directory of a stopped server, after reviewing the output of 'cluster",
            "compare'.",
            "",
            "Use --this on a single server of the side to keep, and only if that side is not serving requests. If",
            "both clusters are waiting for a decision, this server's cluster resumes and the other cluster stops. If",
            "this server was outvoted, it forms a new cluster once the other servers have stopped.",
            "",
            "Use --other on a server of the discarded side, so that it can join the surviving cluster. Its own",
            "history is moved to quarantine/ in its data directory, and remains readable there.",
            "",
            "Exit code 1: you declined the confirmation prompt.",
            "",
            "Examples:",
            "  blockdb-cli -d node1_data cluster choose --this",
            "  blockdb-cli -d node2_data cluster choose --other --yes"
        })
final class ClusterChooseCommand extends BaseCommand {
    @Option(names = "--this", description = "Keep the history in this directory.")
    private boolean own;

    @Option(names = "--other", description = "Keep the other history, and prepare this server to join its cluster.")
    private boolean other;

    @Option(names = "--yes", description = "Do not prompt for confirmation.")
    private boolean yes;

    @Override
    public Integer call() throws IOException {
        root().requireDirectory("cluster choose", "stop the server, and run it on its data directory");
        Path directory = root().directory();
        if (own == other) {
            throw new UsageException("choose the history to keep: specify either --this or --other");
        }
        if (!Files.exists(DataDirectory.raftIn(directory))
                && !MemberFiles.namesMembers(directory)
                && !MemberFiles.isHalfMoved(directory)) {
            throw new UsageException(directory + " does not come from a cluster, so there is nothing to choose");
        }
        String loser = own ? "the other history" : "the history in " + Text.printable(directory.toString());
        if (!yes && !Confirmation.ask(session(), "Give up " + loser + "?", "this would give up " + loser)) {
            messages().line("Nothing was changed");
            return ExitCode.NO;
        }
        if (own) {
            keep(directory);
        } else {
            Path kept = MemberFiles.giveUpHistory(directory);
            out().line("This server's history is now in " + Text.printable(kept.toString()));
            out().line("Start the server with --peers or --join. It copies the other history");
            String path = Text.printable(kept.toString());
            messages()
                    .note("the other history lacks the erasures, legal holds and permission revocations of this"
                            + " one. 'blockdb-cli -d "
                            + (path.contains(" ") ? '"' + path + '"' : path)
                            + " cluster compare WINNER' prints the commands that repeat them."
                            + " WINNER is a data directory with the other history");
            messages()
                    .note("if the continuous backup has this history, give the servers another backup.url. "
                            + BackupEnd.WHEN_LEFT_BEHIND);
            messages().note("erasures do not overwrite values in that directory: move it away, or delete it");
        }
        return ExitCode.DONE;
    }

    private void keep(Path directory) throws IOException {
        BlockDb locked = BlockDb.open(directory, ClusterRecoverCommand.UNCHANGED);
        try (locked) {
            Files.createDirectories(DataDirectory.raftIn(directory));
            MemberFiles.keepHistory(directory, locked.engine().head());
        }
        out().line("Stop the servers with the other history, and run 'cluster choose --other' on each.");
        out().line("Then start this server and those servers");
    }
}
