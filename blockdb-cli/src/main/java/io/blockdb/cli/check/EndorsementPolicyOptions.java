package io.blockdb.cli.check;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.TableRows;
import io.blockdb.proof.Cosignature;
import io.blockdb.proof.Demands;
import io.blockdb.proof.Endorsement;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.WitnessPolicy;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import io.blockdb.tls.PemFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --witnesses} and {@code --stamp-ca} options, which require cosignatures or a time stamp on a checkpoint.
 * This class also formats the cosignatures and the time stamp that were found.
 */
final class EndorsementPolicyOptions {
    @Option(
            names = "--witnesses",
            paramLabel = "FILE",
            description = "Require witness cosignatures. FILE is a tlog-policy, or a list of witness keys that must"
                    + " all have signed.")
    private @Nullable String policyFile;

    @Option(
            names = "--stamp-ca",
            paramLabel = "FILE",
            description = "Require a time stamp. FILE contains the root certificates (PEM) of the time-stamping"
                    + " authorities.")
    private @Nullable Path rootsFile;

    Demands demands(CliSession session) throws IOException {
        Demands demands = Demands.NONE;
        if (policyFile != null) {
            try {
                demands = demands.withWitnesses(WitnessPolicy.parse(ProofFile.text(session, policyFile)));
            } catch (MalformedException e) {
                throw new UsageException("--witnesses: " + Text.printable(e.getMessage()));
            }
        }
        return rootsFile == null
                ? demands
                : demands.withStamp(PemFile.read(rootsFile).certificates());
    }

    /** Prints an indented line for each witness cosignature and for the time stamp. */
    static void text(Endorsement found, Output out) throws IOException {
        for (String line : lines(found)) {
            out.line("  " + line);
        }
    }

    /** Returns an unindented report line for each witness cosignature and for the time stamp. */
    static List<String> lines(Endorsement found) {
        List<String> lines = new ArrayList<>();
        for (Cosignature each : found.cosignatures()) {
            lines.add("Witness:   " + Text.printable(each.witness()) + ", at " + TableRows.time(micros(each.time())));
        }
        Instant stamped = found.stampedAt();
        if (stamped != null) {
            lines.add("Stamp:     " + Text.printable(String.valueOf(found.authority())) + ", at "
                    + TableRows.time(micros(stamped)));
        }
        return lines;
    }

    private static long micros(Instant time) {
        return time.getEpochSecond() * 1_000_000 + time.getNano() / 1_000;
    }
}
