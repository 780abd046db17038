package io.blockdb.server.config;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.io.UserPath;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The table {@code [backup]}: the continuous backup. */
final class BackupSettings {
    private static final String SECTION = "backup";

    /** Any text, because the message about a wrong value would repeat a secret in it. {@link #problem} checks it. */
    static final Setting<String> URL = new Setting<>(
                    SECTION,
                    "url",
                    SettingTypes.text("s3://BUCKET/PREFIX or a directory", text -> true),
                    "",
                    "Where new blocks are copied: \"s3://bucket/prefix\" or a directory. \"\" turns the backup off. Give",
                    "all members of a cluster the same. Credentials come from AWS_ACCESS_KEY_ID and",
                    "AWS_SECRET_ACCESS_KEY, or from ~/.aws/credentials.")
            .flag("--backup-url");

    static final Setting<Duration> INTERVAL = new Setting<>(
            SECTION,
            "interval",
            SettingTypes.time(Duration.ofMillis(10), Duration.ofMinutes(5), null),
            "2s",
            "Time between two uploads while there are new blocks. Each writes at least two objects.");
    static final Setting<Duration> LOCK = new Setting<>(
            SECTION,
            "lock",
            SettingTypes.time(Duration.ZERO, Duration.ofDays(36_500), null),
            "0s",
            "How long nobody can delete a new object (S3 Object Lock), such as \"365d\". Erasable values are never locked.");

    static final List<Setting<?>> ALL = List.of(URL, INTERVAL, LOCK);

    private BackupSettings() {}

    /** What is wrong with the URL, or null. */
    static @Nullable String problem(SettingValues values) {
        String url = values.get(URL);
        if (url.isEmpty()) {
            return null;
        }
        try {
            Buckets.check(url);
            if (Buckets.isUrl(url)) {
                return null;
            }
            Path data = values.get(DatabaseSettings.DATA_DIR).toAbsolutePath().normalize();
            Path backup = UserPath.of(url).toAbsolutePath().normalize();
            if (backup.startsWith(data) || data.startsWith(backup)) {
                return "must be a directory outside the data directory, on another disk";
            }
            return values.get(LOCK).isZero() ? null : "must be an S3 bucket, because backup.lock is set";
        } catch (IllegalArgumentException wrong) {
            return "is wrong: " + wrong.getMessage();
        }
    }

    /** @param variables those of the environment, which have the credentials */
    static ServerConfig.Backup config(SettingValues values, Map<String, String> variables) {
        String url = values.get(URL);
        Bucket bucket = url.isEmpty()
                ? null
                : Buckets.open(Buckets.isUrl(url) ? url : UserPath.of(url).toString(), variables);
        return new ServerConfig.Backup(bucket, values.get(INTERVAL), values.get(LOCK));
    }
}
