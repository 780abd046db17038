package io.blockdb.bench;

import io.blockdb.bench.engine.DiskPart;
import io.blockdb.bench.engine.EnginePart;
import io.blockdb.bench.engine.Filler;
import io.blockdb.bench.engine.LongEnginePart;
import io.blockdb.bench.engine.LongLoadPart;
import io.blockdb.bench.engine.LongWorker;
import io.blockdb.bench.engine.Worker;
import io.blockdb.bench.find.FindWorker;
import io.blockdb.bench.proofs.CompressedPart;
import io.blockdb.bench.proofs.ProofsPart;
import io.blockdb.bench.report.Report;
import io.blockdb.bench.run.Child;
import io.blockdb.bench.servers.ClusterPart;
import io.blockdb.bench.servers.ForwardingPart;
import io.blockdb.bench.servers.LongClusterPart;
import io.blockdb.bench.servers.ServerPart;
import io.blockdb.bench.servers.VerifiedPart;
import io.blockdb.bench.watch.WatchWorker;
import java.io.IOException;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The benchmark driver. */
@Command(
        name = "benchmarks",
        description = "Measures BlockDB beside the databases that its users would otherwise take.",
        footer = "Besides: jmh ARGS runs the hot parts by JMH, with JMH's own arguments.",
        subcommands = {
            CommandLine.HelpCommand.class,
            EnginePart.class,
            DiskPart.class,
            ServerPart.class,
            ClusterPart.class,
            ForwardingPart.class,
            ProofsPart.class,
            CompressedPart.class,
            VerifiedPart.class,
            LongLoadPart.class,
            LongEnginePart.class,
            LongClusterPart.class,
            Report.class,
            LongWorker.class,
            Worker.class,
            Filler.class,
            WatchWorker.class,
            FindWorker.class
        })
public final class Main {
    private Main() {}

    /** Runs a command and ends the process with its exit code. */
    public static void main(String[] args) throws IOException {
        if (args.length > 0 && args[0].equals("jmh")) {
            org.openjdk.jmh.Main.main(Child.jmhArguments(args));
            return;
        }
        System.exit(new CommandLine(new Main())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setOverwrittenOptionsAllowed(true)
                .execute(args));
    }
}
