package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.KB;
import static io.blockdb.settings.SettingTypes.PATH_OR_NONE;
import static io.blockdb.settings.SettingTypes.TB;
import static io.blockdb.settings.SettingTypes.parsed;
import static io.blockdb.settings.SettingTypes.size;
import static io.blockdb.settings.SettingTypes.time;
import static io.blockdb.settings.SettingTypes.whole;
import static io.blockdb.settings.SettingTypes.word;

import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** The settings in the {@code [logging]} section, which configure the server's log. */
public final class LoggingSettings {
    static final SettingTable TABLE = new SettingTable("logging", "Server logging.");

    public static final Setting<LogLevels> LEVEL = TABLE.declare(
                    "level",
                    parsed(
                            "trace, debug, info, warn, error or off, also by logger as in \"info,io.blockdb.raft=trace\"",
                            LogLevels::parse),
                    "info")
            .variable("BLOCKDB_LOG_LEVEL")
            .help(
                    "Log level: trace, debug, info, warn, error or off, optionally per logger:",
                    "\"info,io.blockdb.raft=trace\". Reloaded on SIGHUP. Jetty's loggers never go below info, because",
                    "they would expose tokens and passwords.");
    public static final Setting<Optional<Path>> FILE =
            TABLE.declare("file", PATH_OR_NONE, "").help("Log file. \"\" logs to standard error.");
    public static final Setting<LogFormat> FORMAT = TABLE.declare("format", word(LogFormat.class), "plain")
            .help("Log format: \"plain\" for text, or \"json\" for one JSON object per line.");
    public static final Setting<Long> FILE_SIZE =
            TABLE.declare("file_size", size(64 * KB, TB), "100MB").help("Size at which the log file is rotated.");
    public static final Setting<Integer> FILES_KEPT = TABLE.declare("files_kept", whole(1, 20), "10")
            .help("Number of rotated files to keep. They are compressed.");
    public static final Setting<Duration> SLOW_REQUEST = TABLE.declare(
                    "slow_request", time(Duration.ZERO, Duration.ofHours(1)), "1s")
            .help("Requests that take longer than this are logged. \"0s\" disables slow request logging.");

    private LoggingSettings() {}
}
