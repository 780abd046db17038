package io.blockdb.cli.proofs;

import io.blockdb.cli.UsageException;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine.Option;

/** The options that say whose signatures count. */
public final class TrustedKeys {
    /** Between two keys of one signer: a comma, or the end of the line, as {@code key} prints them. */
    public static final String SEPARATOR = "\\s*[,\\s]\\s*";

    @Option(
            names = "--key",
            required = true,
            paramLabel = "VKEY[,VKEY...]",
            description = "Verifier key of a signer, as 'key' prints it, with its retired keys after commas or on"
                    + " separate lines. Give it once for each signer.")
    private List<String> signers = List.of();

    @Option(
            names = "--threshold",
            paramLabel = "K",
            description = "How many of the signers must have signed; default:" + " 1.")
    private int threshold = 1;

    /**
     * Returns the verifier for the signers of the options.
     *
     * @throws UsageException if a key is invalid, or the threshold does not fit the number of signers
     */
    public CheckpointVerifier verifier() {
        return verifier(signers, threshold);
    }

    /** Like {@link #verifier()}, for keys of any number of ledgers. */
    public Keyring keyring() {
        return trusting(signers, parsed -> new Keyring(parsed, threshold));
    }

    /**
     * Parses verifier keys, one in each element.
     *
     * @param option the option that they were given with
     * @throws UsageException if one is not a verifier key
     */
    static List<VerifierKey> parse(String option, List<String> written) {
        List<VerifierKey> keys = new ArrayList<>();
        for (String key : written) {
            try {
                keys.add(VerifierKey.parse(key));
            } catch (MalformedException e) {
                throw new UsageException(option + ": " + e.getMessage());
            }
        }
        return keys;
    }

    /**
     * Returns the verifier for some signers: one in each element, with its keys separated by commas.
     *
     * @throws UsageException if a key is invalid, or the threshold does not fit the number of signers
     */
    public static CheckpointVerifier verifier(List<String> signers, int threshold) {
        return trusting(signers, parsed -> new CheckpointVerifier(parsed, threshold));
    }

    private static <T> T trusting(List<String> signers, Function<List<Signer>, T> verifier) {
        List<Signer> parsed = new ArrayList<>();
        for (String keys : signers) {
            List<VerifierKey> ofSigner = new ArrayList<>();
            for (String key : keys.strip().split(SEPARATOR, -1)) {
                try {
                    ofSigner.add(VerifierKey.parse(key));
                } catch (MalformedException e) {
                    throw new UsageException("--key '" + key + "': " + e.getMessage());
                }
            }
            parsed.add(new Signer(ofSigner));
        }
        try {
            return verifier.apply(parsed);
        } catch (IllegalArgumentException e) {
            throw new UsageException("--key, --threshold: " + e.getMessage());
        }
    }
}
