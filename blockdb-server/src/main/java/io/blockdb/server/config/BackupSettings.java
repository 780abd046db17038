package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.ANY_TEXT;
import static io.blockdb.settings.SettingTypes.PATH_OR_NONE;
import static io.blockdb.settings.SettingTypes.orNone;
import static io.blockdb.settings.SettingTypes.time;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupEncryption;
import io.blockdb.io.UserPath;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import io.blockdb.settings.SettingValues;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The settings in the {@code [backup]} section, which configure the continuous backup. */
public final class BackupSettings {
    static final SettingTable TABLE = new SettingTable("backup", "The continuous backup.");

    /**
     * The backup's destination. Its type accepts any text, because a parse error would quote the URL, which may contain
     * a secret. {@link #problem} validates it instead.
     */
    public static final Setting<Optional<String>> URL = TABLE.declare("url", orNone(ANY_TEXT), "")
            .flag("--backup-url")
            .outbound()
            .help(
                    "Backup destination: \"s3://bucket/prefix\" or a directory. \"\" disables continuous backup. Must",
                    "be identical on all members. Credentials come from AWS_ACCESS_KEY_ID and",
                    "AWS_SECRET_ACCESS_KEY, ~/.aws/credentials, or an IAM role.");

    public static final Setting<Duration> INTERVAL = TABLE.declare(
                    "interval", time(Duration.ofMillis(10), Duration.ofMinutes(5)), "2s")
            .help("Interval between uploads of new blocks. Each upload writes at least two objects.");
    public static final Setting<Duration> LOCK = TABLE.declare(
                    "lock", time(Duration.ZERO, Duration.ofDays(36_500)), "0s")
            .help(
                    "S3 Object Lock retention period for pack files, such as \"365d\". The server renews the locks.",
                    "Objects that a pack file will replace are locked for less time; erasable values are never",
                    "locked.");

    public static final Setting<Optional<Path>> KEY_FILE = TABLE.declare("key_file", PATH_OR_NONE, "")
            .flag("--backup-key")
            .outbound()
            .help(
                    "Backup encryption key file from 'blockdb-cli backup new-key', identical on all members.",
                    "Enabling encryption requires a new url. Keep a copy elsewhere: the backup cannot be restored",
                    "without this file.");

    private BackupSettings() {}

    /**
     * Loads the backup's encryption keys from {@code backup.key_file}. Returns {@link BackupEncryption#NONE} if that is
     * not set.
     */
    public static BackupEncryption encryption(SettingValues values) throws IOException {
        Path file = values.get(KEY_FILE).orElse(null);
        try {
            return file == null ? BackupEncryption.NONE : BackupEncryption.read(file);
        } catch (FileSystemException e) {
            throw new IOException("backup.key_file: " + file + " is missing, or this user may not read it", e);
        }
    }

    /**
     * Validates {@code backup.url}. Returns null if the URL is valid or unset, and otherwise an error message that is
     * printed after the setting's name.
     */
    static @Nullable String problem(SettingValues values) {
        String url = values.get(URL).orElse("");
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
            if (values.get(KEY_FILE)
                    .filter(key -> key.toAbsolutePath().normalize().startsWith(backup))
                    .isPresent()) {
                return "must not contain backup.key_file";
            }
            return values.get(LOCK).isZero() ? null : "must be an S3 bucket, because backup.lock is set";
        } catch (IllegalArgumentException wrong) {
            return "is wrong: " + wrong.getMessage();
        }
    }

    /**
     * Opens the backup's destination, which is an S3 URL or a directory.
     *
     * @param variables the environment variables, which supply the S3 credentials
     */
    static Bucket bucket(String url, Map<String, String> variables) {
        return Buckets.open(Buckets.isUrl(url) ? url : UserPath.of(url).toString(), variables);
    }
}
