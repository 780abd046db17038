package io.blockdb.cli.doctor;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.proof.KeyHolder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The {@code doctor} checks of the external signers in the settings {@code signer} and {@code previous_signer}. Each
 * must sign a test message, which is not a checkpoint.
 */
final class SignerFindings {
    private static final String SECTION = "database";

    private SignerFindings() {}

    /** Tests the configured signers and returns a finding for each; none if no signer is configured. */
    static List<Finding> all(Options options, DatabaseProvider source) {
        List<Finding> findings = new ArrayList<>();
        if (options.signer() != null) {
            findings.add(of("signer", options.signer(), source, "run 'key rotate' to start signing with this signer"));
        }
        if (options.previousSigner() != null) {
            findings.add(of("previous signer", options.previousSigner(), source, "remove this setting"));
        }
        return findings;
    }

    private static Finding of(String name, KeyHolder signer, DatabaseProvider source, String whenUnused) {
        List<LedgerKey> keys = keys(source);
        try {
            List<byte[]> held = signer.publicKeys();
            for (LedgerKey key : keys) {
                byte[] publicKey = key.key().publicKey();
                if (key.active() && held.stream().anyMatch(each -> Arrays.equals(each, publicKey))) {
                    KeyHolder.test(signer, publicKey);
                    return Finding.ok(
                            SECTION,
                            name,
                            signer + " signs with key " + key.key().keyId());
                }
            }
            KeyHolder.test(signer, held.get(held.size() - 1));
        } catch (IOException e) {
            return Finding.problem(
                    SECTION,
                    name,
                    signer + " does not work: " + ErrorReport.text(e),
                    "see docs/operate/signing-keys.md");
        }
        return keys.isEmpty()
                ? Finding.ok(SECTION, name, signer + " works")
                : Finding.warning(SECTION, name, signer + " works, but has no active key of this ledger", whenUnused);
    }

    /**
     * Returns the ledger's keys, or an empty list if the database cannot be read, which {@link DatabaseFindings}
     * reports.
     */
    private static List<LedgerKey> keys(DatabaseProvider source) {
        try {
            return source.reading(db -> db.proofs().keys());
        } catch (IOException e) {
            return List.of();
        }
    }
}
