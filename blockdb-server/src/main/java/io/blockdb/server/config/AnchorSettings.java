package io.blockdb.server.config;

import io.blockdb.bucket.Buckets;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The table {@code [anchors]}: where checkpoints are sent. */
final class AnchorSettings {
    private static final String SECTION = "anchors";

    static final Setting<Duration> INTERVAL = new Setting<>(
            SECTION,
            "interval",
            SettingTypes.time(Duration.ofMillis(100), Duration.ofDays(1), null),
            "5m",
            "Shortest time between two checkpoints that go to the anchors. An idle database sends none.");
    static final Setting<String> BUCKET = new Setting<>(
            SECTION,
            "bucket",
            SettingTypes.text("s3://BUCKET/PREFIX, or \"\"", url -> url.isEmpty() || isBucket(url)),
            "",
            "A bucket with Object Lock, as s3://BUCKET/PREFIX. Credentials come from the usual variables and files of AWS.");
    static final Setting<Duration> BUCKET_LOCK = new Setting<>(
            SECTION,
            "bucket_lock",
            SettingTypes.time(Duration.ofDays(1), Duration.ofDays(36_500), null),
            "365d",
            "How long nobody can delete a checkpoint from the bucket, not even its owner.");
    static final Setting<String> STAMP_URL =
            new Setting<>(SECTION, "stamp_url", webAddress(), "", "Address of a time-stamping authority (RFC 3161).");
    static final Setting<Optional<Path>> STAMP_CA = new Setting<>(
            SECTION,
            "stamp_ca",
            SettingTypes.fileOrNone(),
            "",
            "PEM file with the root certificate of that authority. Each stamp is checked against it.");
    static final Setting<String> WEBHOOK =
            new Setting<>(SECTION, "webhook", webAddress(), "", "Address to which each checkpoint is posted as JSON.");
    static final Setting<String> WEBHOOK_TOKEN = new Setting<>(
                    SECTION,
                    "webhook_token",
                    SettingTypes.text("printable ASCII without spaces", token -> token.matches("[!-~]*")),
                    "",
                    "Bearer token for the web hook.")
            .asSecret();

    static final List<Setting<?>> ALL =
            List.of(INTERVAL, BUCKET, BUCKET_LOCK, STAMP_URL, STAMP_CA, WEBHOOK, WEBHOOK_TOKEN);

    private AnchorSettings() {}

    private static boolean isBucket(String url) {
        try {
            Buckets.check(url);
            return Buckets.isUrl(url);
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static SettingType<String> webAddress() {
        return SettingTypes.text(
                "an address that begins with https:// or http:// and has no password, or \"\"",
                text -> text.isEmpty() || isWebAddress(text));
    }

    static boolean isWebAddress(String text) {
        try {
            URI address = new URI(text);
            return text.matches("https?://.*")
                    && address.getHost() != null
                    && address.getUserInfo() == null
                    && address.getPort() <= 65_535;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    static ServerConfig.Anchors config(SettingValues values) {
        return new ServerConfig.Anchors(
                values.get(INTERVAL),
                orNull(values.get(BUCKET)),
                values.get(BUCKET_LOCK),
                address(values.get(STAMP_URL)),
                values.get(STAMP_CA).orElse(null),
                address(values.get(WEBHOOK)),
                orNull(values.get(WEBHOOK_TOKEN)));
    }

    private static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }

    private static @Nullable URI address(String text) {
        return text.isEmpty() ? null : URI.create(text);
    }
}
