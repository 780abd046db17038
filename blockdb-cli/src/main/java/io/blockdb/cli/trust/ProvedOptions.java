package io.blockdb.cli.trust;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.check.TrustedKeys;
import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.prove.ReceiptFile;
import io.blockdb.proof.StateQuestion;
import io.blockdb.text.UsageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options of {@code get}, {@code history} and {@code scan} that request verification by receipts
 * ({@code --verified}) or by a state proof ({@code --proved}, {@code --proof}).
 */
public final class ProvedOptions {
    @Option(
            names = "--verified",
            description = "Verify each row with a receipt, and check that the ledger is consistent with the stored"
                    + " checkpoint.")
    private boolean verified;

    @Option(
            names = "--proved",
            description = "Check a state proof that the result is complete. Requires a proved table.")
    private boolean proved;

    @Option(
            names = "--proof",
            paramLabel = "FILE",
            description = "Like --proved, but also save the state proof to this file for 'check'.")
    private @Nullable Path file;

    @Option(
            names = "--verifier-key",
            paramLabel = "VKEY",
            split = TrustedKeys.SEPARATOR,
            splitSynopsisLabel = ",",
            description = "The trusted public keys or key list for checking proofs; default: the keys stored by the"
                    + " previous check.")
    private List<String> verifierKeys = new ArrayList<>();

    /** Validates the options, and returns whether they request any verification. */
    public boolean asked() {
        ReceiptFile.check("--proof", file);
        return asked(verified, isProved(), verifierKeys);
    }

    static boolean asked(boolean verified, boolean proved, List<String> verifierKeys) {
        if (verified && proved) {
            throw new UsageException("--proved already includes --verified: specify only one of them");
        }
        if (!verifierKeys.isEmpty() && !verified && !proved) {
            throw new UsageException("--verifier-key needs --verified or --proved");
        }
        return verified || proved;
    }

    /** Returns whether the options request a state proof. */
    public boolean isProved() {
        return proved || file != null;
    }

    /** Returns a verified read for a query, which has not started yet. */
    public ProvedRead read(CliSession session, DatabaseProvider source, StateQuestion question, @Nullable AtOption at) {
        return new ProvedRead(
                session,
                source,
                TrustedKeys.current("--verifier-key", verifierKeys),
                question,
                AtOption.asOf(at),
                isProved(),
                file);
    }
}
