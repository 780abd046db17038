package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.PATH_OR_NONE;
import static io.blockdb.settings.SettingTypes.TRUE_OR_FALSE;
import static io.blockdb.settings.SettingTypes.list;
import static io.blockdb.settings.SettingTypes.time;
import static io.blockdb.settings.SettingTypes.whole;

import io.blockdb.base.TableName;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The settings in the {@code [auth]} section: authentication, lockouts and the security log. */
public final class AuthSettings {
    static final SettingTable TABLE = new SettingTable("auth", "Authentication and lockout.");

    /** The wildcard that selects all tables in {@link #AUDIT_READS}. */
    public static final String ALL_TABLES = "*";

    public static final Setting<Boolean> ENABLED = TABLE.declare("enabled", TRUE_OR_FALSE, "false")
            .help("Requires clients to authenticate. Create the first admin locally with 'blockdb-cli auth'.");
    public static final Setting<Boolean> REQUIRE_AUTH_FOR_READS = TABLE.declare(
                    "require_auth_for_reads", TRUE_OR_FALSE, "true")
            .help("Requires authentication for reads too. Ignored if authentication is disabled.");
    public static final Setting<Boolean> PASSWORDS = TABLE.declare("passwords", TRUE_OR_FALSE, "true")
            .help("Enables password authentication. API tokens and single sign-on are unaffected.");
    public static final Setting<Duration> SESSION_DURATION = TABLE.declare(
                    "session_duration_hours",
                    time(Duration.ofMinutes(1), Duration.ofDays(365), Duration.ofHours(1)),
                    "24")
            .help("Session lifetime in hours.");
    public static final Setting<Integer> PASSWORD_ROUNDS = TABLE.declare(
                    "password_rounds", whole(100_000, 100_000_000), "600000")
            .help(
                    "PBKDF2-HMAC-SHA256 iterations for newly set passwords. Higher values slow down password",
                    "guessing.");
    public static final Setting<Integer> LOCKOUT_FAILURES = TABLE.declare("lockout_failures", whole(1, 1000), "5")
            .help("Number of consecutive failed logins that temporarily locks out a principal.");
    public static final Setting<Duration> LOCKOUT_TIME = TABLE.declare(
                    "lockout_time", time(Duration.ofSeconds(1), Duration.ofDays(1)), "30s")
            .help("Duration of the first lockout. Each further failure doubles it.");
    public static final Setting<Duration> LOCKOUT_TIME_MAX = TABLE.declare(
                    "lockout_time_max", time(Duration.ofSeconds(1), Duration.ofDays(7)), "15m")
            .help("Maximum lockout duration.");
    public static final Setting<Optional<Path>> AUDIT_FILE = TABLE.declare("audit_file", PATH_OR_NONE, "")
            .help(
                    "Security log file for logins, denied requests and grants, rotated according to",
                    "logging.file_size and logging.files_kept. \"\" uses the server log.");
    public static final Setting<List<String>> AUDIT_READS = TABLE.declare(
                    "audit_reads", list("names of tables, or *", AuthSettings::table), "")
            .help(
                    "Tables covered by the read audit log in audit_file; \"*\" means all. See",
                    "docs/operate/read-log.md.");

    private AuthSettings() {}

    private static Optional<String> table(String name) {
        try {
            return Optional.of(
                    name.equals(ALL_TABLES) ? name : TableName.of(name).toString());
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
