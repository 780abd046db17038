package io.blockdb.server.config;

import io.blockdb.proof.KeyHolder;
import io.blockdb.signers.Signers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The settings of the table {@code [database]} for a signing key outside the process. */
final class SignerSettings {
    private static final String SECTION = "database";
    private static final SettingType<String> ADDRESS =
            SettingTypes.text(Signers.FORMS + ", or \"\"", address -> address.isEmpty() || Signers.isAddress(address));

    static final Setting<String> SIGNER = new Setting<>(
                    SECTION,
                    "signer",
                    ADDRESS,
                    "",
                    "A signing key outside the process: \"vault:https://HOST:8200/v1/transit/keys/NAME\" or \"command:/PATH\".",
                    "\"\" signs with a key file. See docs/signing-keys.md.")
            .variable("BLOCKDB_SIGNER");
    static final Setting<String> PREVIOUS_SIGNER = new Setting<>(
                    SECTION,
                    "previous_signer",
                    ADDRESS,
                    "",
                    "The signer that 'key rotate' is to replace. It signs for the new key.")
            .variable("BLOCKDB_PREVIOUS_SIGNER");
    static final Setting<Duration> SIGNER_TIMEOUT = new Setting<>(
                    SECTION,
                    "signer_timeout",
                    SettingTypes.time(Duration.ofMillis(1), Duration.ofMinutes(1), Duration.ofSeconds(1)),
                    Long.toString(Signers.TIMEOUT.toSeconds()),
                    "Seconds that one call of a signer may take.")
            .variable("BLOCKDB_SIGNER_TIMEOUT");
    static final Setting<Optional<Path>> VAULT_TOKEN_FILE = new Setting<>(
                    SECTION,
                    "vault_token_file",
                    SettingTypes.fileOrNone(),
                    "",
                    "File with the token for Vault, which is read for each call. \"\" takes the token from VAULT_TOKEN.")
            .variable("BLOCKDB_VAULT_TOKEN_FILE");
    static final Setting<String> VAULT_TOKEN = new Setting<>(
                    SECTION, "vault_token", SettingTypes.text("a token", token -> true), "", "The token for Vault.")
            .variable("VAULT_TOKEN")
            .asSecret();
    static final Setting<Optional<Path>> VAULT_CA = new Setting<>(
                    SECTION,
                    "vault_ca",
                    SettingTypes.fileOrNone(),
                    "",
                    "PEM file of the authorities that issue Vault's certificate. \"\" trusts those that Java trusts.")
            .variable("BLOCKDB_VAULT_CA", "VAULT_CACERT");

    static final List<Setting<?>> ALL =
            List.of(SIGNER, PREVIOUS_SIGNER, SIGNER_TIMEOUT, VAULT_TOKEN_FILE, VAULT_TOKEN, VAULT_CA);

    private SignerSettings() {}

    /** The signer that {@link #SIGNER} or {@link #PREVIOUS_SIGNER} names, or null. */
    static @Nullable KeyHolder signer(SettingValues values, Setting<String> setting) {
        String address = values.get(setting);
        if (address.isEmpty()) {
            return null;
        }
        return new Signers(
                        values.get(SIGNER_TIMEOUT),
                        values.get(VAULT_TOKEN),
                        values.get(VAULT_TOKEN_FILE).orElse(null),
                        values.get(VAULT_CA).orElse(null))
                .at(address);
    }
}
