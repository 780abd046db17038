package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.PATH_OR_NONE;
import static io.blockdb.settings.SettingTypes.list;
import static io.blockdb.settings.SettingTypes.orNone;
import static io.blockdb.settings.SettingTypes.parsed;
import static io.blockdb.settings.SettingTypes.text;
import static io.blockdb.settings.SettingTypes.time;

import io.blockdb.bucket.Buckets;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import io.blockdb.settings.SettingType;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The settings in the {@code [anchors]} section: the external services to which checkpoints are published. */
public final class AnchorSettings {
    static final SettingTable TABLE = new SettingTable(
            "anchors", "External checkpoint storage, to detect tampering by the operator. See docs/audit/anchors.md.");

    private static final SettingType<Optional<URI>> WEB_ADDRESS = orNone(
            parsed("an address that begins with https:// or http:// and has no password", AnchorSettings::webAddress));

    public static final Setting<Duration> INTERVAL = TABLE.declare(
                    "interval", time(Duration.ofMillis(100), Duration.ofDays(1)), "5m")
            .help("Minimum interval between anchored checkpoints. An idle database sends none.");
    public static final Setting<Optional<String>> BUCKET = TABLE.declare(
                    "bucket", orNone(text("s3://BUCKET/PREFIX", AnchorSettings::isBucket)), "")
            .outbound()
            .help(
                    "S3 bucket with Object Lock, as s3://BUCKET/PREFIX. Credentials come from the standard AWS",
                    "environment variables and files.");
    public static final Setting<Duration> BUCKET_LOCK = TABLE.declare(
                    "bucket_lock", time(Duration.ofDays(1), Duration.ofDays(36_500)), "365d")
            .help("Retention period during which not even the bucket's owner can delete a checkpoint.");
    public static final Setting<Optional<URI>> STAMP_URL =
            TABLE.declare("stamp_url", WEB_ADDRESS, "").outbound().help("URL of a time-stamping authority (RFC 3161).");
    public static final Setting<Optional<Path>> STAMP_CA = TABLE.declare("stamp_ca", PATH_OR_NONE, "")
            .help(
                    "PEM file containing the time-stamping authority's root certificate, used to verify each",
                    "timestamp.");
    public static final Setting<Optional<URI>> WEBHOOK = TABLE.declare("webhook", WEB_ADDRESS, "")
            .outbound()
            .help("URL to which each checkpoint is posted as JSON.");
    public static final Setting<Optional<String>> WEBHOOK_TOKEN = TABLE.declare(
                    "webhook_token",
                    orNone(text("printable ASCII without spaces", token -> token.matches("[!-~]*"))),
                    "")
            .secret()
            .help("Bearer token for the web hook.");
    public static final Setting<List<RemoteWitness>> WITNESSES = TABLE.declare(
                    "witnesses", list("a list of witnesses, each \"KEY URL\"", RemoteWitness::parse), "")
            .outbound()
            .help("Witnesses that cosign checkpoints, each as \"KEY URL\". See docs/audit/witnesses.md.");
    public static final Setting<Optional<Path>> SUBMISSION_SECRET_FILE = TABLE.declare(
                    "submission_secret_file", PATH_OR_NONE, "")
            .help(
                    "File containing a secret (openssl rand -hex 32), used to derive the keys that identify the",
                    "ledgers to witnesses. Must be identical on all members and never change.");

    private AnchorSettings() {}

    private static boolean isBucket(String url) {
        try {
            Buckets.check(url);
            return Buckets.isUrl(url);
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    static Optional<URI> webAddress(String text) {
        try {
            URI address = new URI(text);
            boolean valid = text.matches("https?://.*")
                    && address.getHost() != null
                    && address.getUserInfo() == null
                    && address.getPort() <= 65_535;
            return valid ? Optional.of(address) : Optional.empty();
        } catch (URISyntaxException e) {
            return Optional.empty();
        }
    }
}
