package io.blockdb.cli.proofs;

import io.blockdb.cli.database.DatabaseProvider;
import io.blockdb.cli.frame.AtOption;
import io.blockdb.cli.frame.CliSession;
import io.blockdb.proof.StateQuestion;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code get}, {@code history} and {@code scan} that ask for a proof of state. */
public final class ProvedOptions {
    @Option(names = "--proved", description = "Prove that nothing is missing. The table must be proved.")
    private boolean proved;

    @Option(
            names = "--proof",
            paramLabel = "FILE",
            description = "Like --proved, and write the evidence to this file, for 'check-state'.")
    private @Nullable Path file;

    @Option(
            names = "--verifier-key",
            paramLabel = "VKEY",
            split = TrustedKeys.SEPARATOR,
            splitSynopsisLabel = ",",
            description = "When a proof is checked: a key that may sign; default: the keys of the first check.")
    private List<String> verifierKeys = new ArrayList<>();

    /**
     * Whether a proof of state is asked for.
     *
     * @param verified whether the command checks another proof, which also takes keys
     */
    public boolean asked(boolean verified) {
        ReceiptFile.check("--proof", file);
        if (!verifierKeys.isEmpty() && !verified && !proved && file == null) {
            throw new UsageException("--verifier-key needs --verified or --proved");
        }
        return proved || file != null;
    }

    /** The keys that the user trusts; may be empty. */
    public List<String> verifierKeys() {
        return verifierKeys;
    }

    /** The read that answers a question. */
    public ProvedRead read(CliSession session, DatabaseProvider source, StateQuestion question, @Nullable AtOption at)
            throws IOException {
        List<Long> heights = at == null
                ? List.of()
                : source.reading(db -> AtOption.of(db, at).cut().heights());
        return new ProvedRead(session, new VerifiedRead(session, source, verifierKeys), question, heights, file);
    }
}
