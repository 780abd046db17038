package io.blockdb.server.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The table {@code [logging]}: what is logged, and where. */
final class LoggingSettings {
    private static final String SECTION = "logging";

    static final Setting<LogLevels> LEVEL = new Setting<>(
                    SECTION,
                    "level",
                    SettingTypes.text(
                            "trace, debug, info, warn, error or off, also by logger as in \"info,io.blockdb.raft=trace\"",
                            LogLevels::parse,
                            LogLevels::toString),
                    "info",
                    "Level: trace, debug, info, warn, error or off, also by logger: \"info,io.blockdb.raft=trace\".",
                    "SIGHUP reloads it. Jetty's own loggers would write tokens and passwords, so they never go below info.")
            .variable("BLOCKDB_LOG_LEVEL");
    static final Setting<Optional<Path>> FILE =
            new Setting<>(SECTION, "file", SettingTypes.fileOrNone(), "", "Log file. \"\" logs to standard error.");
    static final Setting<LogFormat> FORMAT = new Setting<>(
            SECTION,
            "format",
            SettingTypes.word(LogFormat.class),
            "plain",
            "\"plain\" writes lines of text, \"json\" writes one JSON object a line.");
    static final Setting<Long> FILE_SIZE = new Setting<>(
            SECTION,
            "file_size",
            SettingTypes.size(64L << 10, 1L << 40, false),
            "100MB",
            "Size at which the log file is rotated.");
    static final Setting<Integer> FILES_KEPT = new Setting<>(
            SECTION,
            "files_kept",
            SettingTypes.whole(1, 20),
            "10",
            "Number of rotated files to keep. They are compressed.");
    static final Setting<Duration> SLOW_REQUEST = new Setting<>(
            SECTION,
            "slow_request",
            SettingTypes.time(Duration.ZERO, Duration.ofHours(1), null),
            "1s",
            "Requests that take longer than this are logged. \"0s\" turns it off.");

    static final List<Setting<?>> ALL = List.of(LEVEL, FILE, FORMAT, FILE_SIZE, FILES_KEPT, SLOW_REQUEST);

    private LoggingSettings() {}

    static ServerConfig.Logging config(SettingValues values) {
        return new ServerConfig.Logging(
                values.get(LEVEL),
                values.get(FILE).orElse(null),
                values.get(FORMAT),
                values.get(FILE_SIZE),
                values.get(FILES_KEPT),
                values.get(SLOW_REQUEST));
    }
}
