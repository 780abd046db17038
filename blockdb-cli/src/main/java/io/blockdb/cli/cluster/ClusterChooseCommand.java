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

/** {@code cluster choose}: decides for a stopped server which of two histories goes on. */
@Command(
        name = "choose",
        description = "Decide which of two histories goes on.",
        footer = {
            "",
            "Run it on the data directory of a stopped server, after 'cluster compare'.",
            "",
            "--this is needed on one server only, and only if its side does not serve. If two",
            "clusters wait for your choice, its cluster goes on and the other one stops. If",
            "the server was outvoted, it forms a new cluster once the others have stopped.",
            "",
            "--other lets a server of the losing side join the winner. Its own history moves",
            "to quarantine/ in its data directory, where you can still read it.",
            "",
            "Exit code 1: the question was answered with no.",
            "",
            "Examples:",
            "  blockdb-cli -d node1_data cluster choose --this",
            "  blockdb-cli -d node2_data cluster choose --other --yes"
        })
final class ClusterChooseCommand extends BaseCommand {
    @Option(names = "--this", description = "The history in this directory goes on.")
    private boolean own;

    @Option(names = "--other", description = "The other history goes on, and this server joins it.")
    private boolean other;

    @Option(names = "--yes", description = "Do not ask.")
    private boolean yes;

    @Override
    public Integer call() throws IOException {
        root().requireDirectory("cluster choose", "stop the server, and run it on its data directory");
        Path directory = root().directory();
        if (own == other) {
            throw new UsageException("say which history goes on: give either --this or --other");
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
                    .note("the other history lacks the erasures, holds and revoked rights of this one. 'blockdb-cli -d "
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
        out().line("Then start this server and those");
    }
}
