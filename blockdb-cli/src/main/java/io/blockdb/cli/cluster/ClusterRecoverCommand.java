package io.blockdb.cli.cluster;

import io.blockdb.base.LedgerPoint;
import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.BlockDb;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.MemberFiles.Recovery;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.Options;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.proof.ShardLayout;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code cluster recover}: prepares a stopped member's data directory for recovery, such as after the loss of a quorum.
 * It only writes the marker file {@code raft/RECOVER}. The server performs the recovery when it starts, because only
 * then are all surviving members known.
 */
@Command(
        name = "recover",
        description = "Prepare a stopped member for recovery from quorum loss.",
        footer = {
            "",
            "Use this command if a majority of the members is permanently lost, or to move all members to new",
            "addresses. Stop all surviving members, and run the command on each data directory. Then start them, and",
            "any empty replacement servers, with the new --peers. They form a new cluster from the most up-to-date",
            "replica of each ledger, unless the old cluster still has a leader.",
            "",
            "Exit code 1: you declined the confirmation prompt.",
            "",
            "Examples:",
            "  blockdb-cli -d node1_data cluster recover",
            "  blockdb-cli -d node1_data cluster recover --alone --yes",
            "  blockdb-cli -d node3_data cluster recover --rejoin"
        })
final class ClusterRecoverCommand extends BaseCommand {
    /** Options that open and lock an existing database, without creating one or signing a checkpoint. */
    static final Options UNCHANGED = Options.defaults()
            .withCreateIfMissing(false)
            .withCheckpointIntervalMillis(0)
            .withCheckpointAtClose(false);

    @Option(names = "--alone", description = "This is the only server left. It may then start without --peers.")
    private boolean alone;

    @Option(
            names = "--rejoin",
            description = "Rejoin a working cluster after corruption of this member's Raft log. The member keeps its"
                    + " ledger.")
    private boolean rejoin;

    @Option(names = "--yes", description = "Do not prompt for confirmation.")
    private boolean yes;

    @Override
    public Integer call() throws IOException {
        Path directory = database().directory();
        if (directory == null) {
            throw new UsageException(
                    "cluster recover works on the data directory of a stopped member: name it with -d");
        }
        if (alone && rejoin) {
            throw new UsageException("--alone forms a new cluster, and --rejoin joins the old one: give only one");
        }
        if (!Files.exists(DataDirectory.memberMarkIn(directory))) {
            throw new UsageException(
                    directory + " is not the data directory of a member of a cluster, so there is nothing"
                            + " to recover. Start it with --peers to form a cluster");
        }

        // Keep the database open, so that its lock prevents a server from starting on this directory meanwhile.
        try (BlockDb first = BlockDb.open(directory, UNCHANGED)) {
            List<Integer> missing = show(directory, first);
            if (alone && !missing.isEmpty()) {
                throw new UsageException(
                        "this server lacks shards, so it cannot recover alone. Omit --alone, and start it"
                                + " together with servers that have those shards, or with a restored backup");
            }
            explain();
            if (!yes
                    && !Confirmation.ask(
                            session(),
                            rejoin ? "Join again?" : "Give up the former cluster?",
                            "this would discard this server's cluster membership")) {
                messages().line("Nothing was changed");
                return ExitCode.NO;
            }
            MemberFiles.request(directory, rejoin ? Recovery.REJOIN : alone ? Recovery.ALONE : Recovery.TOGETHER);
        }
        out().line(next());
        return ExitCode.DONE;
    }

    /**
     * Prints the newest block of each ledger in the data directory. Returns the indexes of the shards that the
     * directory lacks.
     */
    private List<Integer> show(Path directory, BlockDb first) throws IOException {
        ShardLayout layout = first.shard().layout();
        out().line(Text.printable(directory.toString()) + " holds:");
        out().line("  " + (layout == null ? "the ledger" : "shard 0") + end(first));
        List<Integer> missing = new ArrayList<>();
        ShardDirectories shards = new ShardDirectories(directory, UNCHANGED);
        for (int shard = 1; layout != null && shard < layout.count(); shard++) {
            try (BlockDb ledger = shards.open(shard)) {
                out().line("  shard " + shard + end(ledger));
            } catch (NoDatabaseException e) {
                out().line("  no copy of shard " + shard);
                missing.add(shard);
            }
        }
        return missing;
    }

    private static String end(BlockDb ledger) {
        LedgerPoint head = ledger.engine().head();
        return head == null
                ? " without any block"
                : " up to block " + (head.blocks() - 1) + " of "
                        + Instant.EPOCH
                                .plus(head.timestamp(), ChronoUnit.MICROS)
                                .truncatedTo(ChronoUnit.SECONDS);
    }

    private void explain() throws IOException {
        if (rejoin) {
            out().line("This member discards its Raft log and its votes. It starts only if the others have a"
                    + " leader.");
            return;
        }
        out().line("A write that was acknowledged later is lost, unless a server of the new cluster");
        out().line("has it in its ledger or its Raft log. Nothing is lost if a majority takes part.");
        out().line("With shards, the server that forms the cluster lists each transaction that has");
        out().line("lost a part, in its log and in raft/LOST_TRANSACTIONS.");
        out().line("Check auth.enabled and the other settings for access on each server. Stricter");
        out().line("settings of the lost members no longer protect the new cluster.");
    }

    private String next() {
        if (rejoin) {
            return "Start this server as before. It joins its cluster again";
        }
        return alone
                ? "Start this server. It forms a new cluster, which others can join with --join"
                : "Do the same on the other surviving servers. Then start all of them with the new --peers."
                        + " If there are no others, repeat this command with --alone";
    }
}
