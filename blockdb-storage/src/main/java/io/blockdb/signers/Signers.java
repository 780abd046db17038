package io.blockdb.signers;

import io.blockdb.proof.KeyHolder;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A factory for external signers, which keep the private key outside the database's process. Pass the result of
 * {@link #at} to {@code Options.withSigner}. A signer's address has one of two forms:
 * <pre>
 *     vault:https://vault.example.com:8200/v1/transit/keys/NAME
 *     command:/absolute/path/of/program ARGUMENT…
 * </pre>
 *
 * <p>Threading: immutable and thread-safe.
 */
public final class Signers {
    /** The default timeout for one call to a signer. */
    public static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** A description of the valid address forms, for error messages. */
    public static final String FORMS =
            "vault:https://HOST:PORT/v1/MOUNT/keys/NAME (http only on this machine) or command:/ABSOLUTE/PATH";

    private static final String VAULT = "vault:";
    private static final String COMMAND = "command:";

    private final Duration timeout;
    private final String vaultToken;
    private final @Nullable Path vaultTokenFile;
    private final @Nullable Path vaultAuthorities;

    /**
     * Creates a factory with the settings that all its signers share.
     *
     * @param timeout the timeout for one call to a signer, at least 1 ms
     * @param vaultToken the token for Vault, or an empty string
     * @param vaultTokenFile a file that contains the token, is reread for each call, and overrides {@code vaultToken};
     *     or null
     * @param vaultAuthorities a PEM file with the CA certificates to trust for Vault; null for the JVM's default trust
     *     store
     */
    public Signers(
            Duration timeout, String vaultToken, @Nullable Path vaultTokenFile, @Nullable Path vaultAuthorities) {
        if (timeout.toMillis() <= 0) {
            throw new IllegalArgumentException("the time limit of a signer must be at least 1 ms");
        }
        this.timeout = timeout;
        this.vaultToken = vaultToken;
        this.vaultTokenFile = vaultTokenFile;
        this.vaultAuthorities = vaultAuthorities;
    }

    /** Returns whether a string is a well-formed signer address, which {@link #at} would accept. */
    public static boolean isAddress(String address) {
        try {
            KeyHolder unused = new Signers(TIMEOUT, "", null, null).at(address);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /**
     * Returns the signer for an address. No file is read, no request is sent and no program is run until the signer is
     * used.
     *
     * @throws IllegalArgumentException if the address has neither of the two forms, or uses plain HTTP for a host other
     *     than this machine
     */
    public KeyHolder at(String address) {
        KeyHolder signer = null;
        if (address.startsWith(VAULT)) {
            signer = VaultSigner.at(
                    address.substring(VAULT.length()),
                    new VaultHttpClient(timeout, vaultToken, vaultTokenFile, vaultAuthorities));
        } else if (address.startsWith(COMMAND)) {
            signer = CommandSigner.of(address.substring(COMMAND.length()), timeout);
        }
        if (signer == null) {
            throw new IllegalArgumentException("a signer must be " + FORMS);
        }
        return signer;
    }
}
