package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.ANY_TEXT;
import static io.blockdb.settings.SettingTypes.PATH_OR_NONE;
import static io.blockdb.settings.SettingTypes.orNone;
import static io.blockdb.settings.SettingTypes.word;

import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import java.nio.file.Path;
import java.util.Optional;

/** The settings in the {@code [tls]} section: the server's certificate, and client certificates. */
public final class TlsSettings {
    static final SettingTable TABLE =
            new SettingTable("tls", "TLS certificates. Renewed files are reloaded automatically.");

    public static final Setting<Optional<Path>> CERTIFICATE = TABLE.declare("certificate", PATH_OR_NONE, "")
            .help(
                    "PEM file containing the server certificate, followed by any intermediate certificates. \"\"",
                    "disables TLS.");
    public static final Setting<Optional<Path>> KEY = TABLE.declare("key", PATH_OR_NONE, "")
            .help(
                    "PEM file of the certificate's private key (PKCS #8, PKCS #1 or SEC 1; RSA, RSASSA-PSS, EC, Ed25519 or Ed448).");
    public static final Setting<Optional<Path>> KEY_PASSWORD_FILE = TABLE.declare("key_password_file", PATH_OR_NONE, "")
            .help(
                    "File containing the password of an encrypted private key. Alternatively, set",
                    "BLOCKDB_TLS_KEY_PASSWORD to the password.");
    public static final Setting<Optional<String>> KEY_PASSWORD =
            TABLE.declare("key_password", orNone(ANY_TEXT), "").secret().help("Password of an encrypted key.");
    public static final Setting<Optional<Path>> CLIENT_CA = TABLE.declare("client_ca", PATH_OR_NONE, "")
            .help("PEM file containing the certificate authorities (CAs) that issue client certificates.");
    public static final Setting<ClientAuth> CLIENT_AUTH = TABLE.declare("client_auth", word(ClientAuth.class), "none")
            .help("Client certificate authentication (mutual TLS): \"none\", \"optional\" or \"required\".");

    private TlsSettings() {}
}
