package io.blockdb.signers;

import io.blockdb.proof.KeyHolder;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Makes a signer from its address, which has one of two forms.
 *
 * <pre>
 *   vault:https://vault.example.com:8200/v1/transit/keys/NAME
 *   command:/absolute/path/of/program ARGUMENT…
 * </pre>
 *
 * <p>Threading: immutable.
 */
public final class Signers {
    /** The default time limit of one call. */
    public static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The forms of an address, for messages. */
    public static final String FORMS =
            "vault:https://HOST:PORT/v1/MOUNT/keys/NAME (http only on this machine) or command:/ABSOLUTE/PATH";

    private static final String VAULT = "vault:";
    private static final String COMMAND = "command:";

    private final Duration timeout;
    private final String vaultToken;
    private final @Nullable Path vaultTokenFile;
    private final @Nullable Path vaultAuthorities;

    /**
     * Takes the settings that all signers share.
     *
     * @param timeout time limit of one call
     * @param vaultToken Vault's token, or the empty string
     * @param vaultTokenFile file with the token, which is read for each call and overrides {@code vaultToken}; or null
     * @param vaultAuthorities PEM file of the authorities that vouch for Vault's certificate; null for those of Java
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

    /** Whether {@link #at} accepts an address. */
    public static boolean isAddress(String address) {
        try {
            KeyHolder unused = new Signers(TIMEOUT, "", null, null).at(address);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /**
     * The signer at an address. Nothing is read, sent or run until it is used.
     *
     * @throws IllegalArgumentException if the address has neither form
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
