package io.blockdb.server.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The table {@code [auth]}: authentication and lockout. */
final class AuthSettings {
    private static final String SECTION = "auth";

    static final Setting<Boolean> ENABLED = new Setting<>(
            SECTION,
            "enabled",
            SettingTypes.yesOrNo(),
            "false",
            "Whether callers must authenticate. Create the first admin on the machine itself, with",
            "'blockdb-cli auth'.");
    static final Setting<Boolean> REQUIRE_AUTH_FOR_READS = new Setting<>(
            SECTION,
            "require_auth_for_reads",
            SettingTypes.yesOrNo(),
            "true",
            "Whether reads need authentication too. Ignored while authentication is off.");
    static final Setting<Duration> SESSION_DURATION_HOURS = new Setting<>(
            SECTION,
            "session_duration_hours",
            SettingTypes.time(Duration.ofMinutes(1), Duration.ofDays(365), Duration.ofHours(1)),
            "24",
            "Hours that a login lasts.");
    static final Setting<Integer> PASSWORD_ROUNDS = new Setting<>(
            SECTION,
            "password_rounds",
            SettingTypes.whole(100_000, 100_000_000),
            "600000",
            "PBKDF2-HMAC-SHA256 iterations for passwords set from now on. More make each guess more expensive.");
    static final Setting<Integer> LOCKOUT_FAILURES = new Setting<>(
            SECTION,
            "lockout_failures",
            SettingTypes.whole(1, 1000),
            "5",
            "Failed logins in a row after which a principal is locked out for a while.");
    static final Setting<Duration> LOCKOUT_TIME = new Setting<>(
            SECTION,
            "lockout_time",
            SettingTypes.time(Duration.ofSeconds(1), Duration.ofDays(1), null),
            "30s",
            "Length of the first lockout. Each further failure doubles it.");
    static final Setting<Duration> LOCKOUT_TIME_MAX = new Setting<>(
            SECTION,
            "lockout_time_max",
            SettingTypes.time(Duration.ofSeconds(1), Duration.ofDays(7), null),
            "15m",
            "Longest lockout.");
    static final Setting<Optional<Path>> AUDIT_FILE = new Setting<>(
            SECTION,
            "audit_file",
            SettingTypes.fileOrNone(),
            "",
            "File for the audit trail of refused requests, one line each. \"\" writes them to the log. The file is rotated",
            "as logging.file_size and logging.files_kept say.");

    static final List<Setting<?>> ALL = List.of(
            ENABLED,
            REQUIRE_AUTH_FOR_READS,
            SESSION_DURATION_HOURS,
            PASSWORD_ROUNDS,
            LOCKOUT_FAILURES,
            LOCKOUT_TIME,
            LOCKOUT_TIME_MAX,
            AUDIT_FILE);

    private AuthSettings() {}

    static ServerConfig.Auth config(SettingValues values) {
        return new ServerConfig.Auth(
                values.get(ENABLED),
                values.get(REQUIRE_AUTH_FOR_READS),
                values.get(SESSION_DURATION_HOURS),
                values.get(PASSWORD_ROUNDS),
                values.get(LOCKOUT_FAILURES),
                values.get(LOCKOUT_TIME),
                values.get(LOCKOUT_TIME_MAX),
                values.get(AUDIT_FILE).orElse(null));
    }
}
