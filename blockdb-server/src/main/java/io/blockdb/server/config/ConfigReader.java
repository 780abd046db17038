package io.blockdb.server.config;

import io.blockdb.base.Spelling;
import io.blockdb.io.UserPath;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Setting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Loads the server's configuration. A flag overrides the environment, the environment overrides the file, and the file
 * overrides the default.
 *
 * <p>Threading: immutable. {@link #read} can be called again to pick up changes to the file.
 */
public final class ConfigReader {
    /** The environment variable that names the configuration file. */
    private static final String FILE_VARIABLE = "BLOCKDB_CONFIG";

    private static final String PREFIX = "BLOCKDB_";
    private static final Path DEFAULT_FILE = Path.of("blockdb.toml");

    private final Map<String, String> flags;
    private final Map<String, String> environment;
    private final @Nullable Path file;

    /**
     * Creates a reader for the given sources. Nothing is read until {@link #read}.
     *
     * @param flags the values of command-line flags as text, keyed by the setting's full name
     *     ({@link SettingFlag#setting})
     * @param environment the environment variables
     * @param file the file that {@code --config} names. If null, the file that {@code BLOCKDB_CONFIG} names is used, or
     *     else {@code blockdb.toml} in the working directory if it exists
     */
    public ConfigReader(Map<String, String> flags, Map<String, String> environment, @Nullable Path file) {
        this.flags = Map.copyOf(flags);
        this.environment = Map.copyOf(environment);
        this.file = file;
    }

    /**
     * Reads, merges and validates the flags, the environment and the configuration file.
     *
     * @throws ConfigException if any setting is invalid. It lists all errors
     * @throws IOException if the file cannot be read
     */
    public LoadedConfig read() throws ConfigException, IOException {
        GivenValues values = new GivenValues();
        ConfigErrors errors = new ConfigErrors();
        List<String> notes = new ArrayList<>();
        for (Setting<?> setting : Settings.ALL) {
            String text = flags.get(setting.path());
            if (text != null) {
                values.put(setting, text, SettingOrigin.given(setting.flagName()), errors);
            }
            fromEnvironment(setting, values, errors, notes);
        }
        noteUnknownVariables(notes);
        rejectMistypedBackupKey(errors);
        Path found = file(errors);
        if (found != null) {
            SettingsFile.read(found, values, errors);
            if (file == null && environment.getOrDefault(FILE_VARIABLE, "").isEmpty()) {
                rejectOutboundSettings(values, errors);
            }
        }
        if (errors.isEmpty()) {
            ConfigConstraints.check(values, errors);
        }
        if (!errors.isEmpty()) {
            throw new ConfigException(errors.list());
        }
        if (found != null) {
            noteOtherWorkingDirectory(found.toAbsolutePath(), values, notes);
        }
        return new LoadedConfig(values, environment, found, notes);
    }

    /**
     * Adds a hint if a configured path is missing from the working directory, but exists beside the configuration file.
     * Users may expect relative paths to be resolved against that file's directory.
     */
    private static void noteOtherWorkingDirectory(Path settings, GivenValues values, List<String> notes) {
        Stream.of(
                        values.get(TlsSettings.CERTIFICATE),
                        values.get(ClusterSettings.SECRET_FILE),
                        Optional.of(values.get(DatabaseSettings.DATA_DIR)))
                .flatMap(Optional::stream)
                .filter(path -> !Files.exists(path) && Files.exists(settings.resolveSibling(path)))
                .findFirst()
                .ifPresent(path -> notes.add(
                        path + " is next to the configuration file, but relative paths are resolved against the"
                                + " working directory. Start the server in " + settings.getParent() + " to use it"));
    }

    /** Returns the text of a configuration file that lists every setting with its default and its help. */
    public static String defaults() {
        return ConfigText.defaults();
    }

    private void fromEnvironment(Setting<?> setting, GivenValues values, ConfigErrors errors, List<String> notes) {
        String usedVariable = null;
        for (String variable : setting.serverVariables()) {
            String text = environment.getOrDefault(variable, "");
            if (text.isEmpty()) {
                continue;
            }
            if (setting.equals(ServerSettings.PORT) && text.matches("(tcp|udp|sctp)://.*")) {
                notes.add(variable + "=" + text + " is ignored: Kubernetes sets it for a service of that name");
            } else if (usedVariable == null) {
                usedVariable = variable;
                values.put(setting, text, SettingOrigin.environment(variable), errors);
            } else if (!text.equals(environment.get(usedVariable))) {
                notes.add(variable + " is ignored: " + usedVariable + " overrides it");
            }
        }
    }

    /**
     * Rejects an empty {@code --backup-key} and misspellings of its environment variable. Ignoring them would start an
     * unencrypted backup, which could not be deleted from a locked bucket.
     */
    private void rejectMistypedBackupKey(ConfigErrors errors) {
        Setting<?> key = BackupSettings.KEY_FILE;
        if ("".equals(flags.get(key.path()))) {
            errors.add(
                    key.flagName(), "expected a file, found an empty text. For a plain backup, leave the option out");
        }
        List<String> correctNames = key.serverVariables();
        environment.keySet().stream()
                .filter(name -> name.matches(PREFIX + "BACKUP_KEY(FILE|_PATH)?"))
                .forEach(name ->
                        errors.add(name, "this is not a setting. " + correctNames.get(0) + " names the key's file"));
    }

    /**
     * Adds a hint for each {@code BLOCKDB_} variable that looks like a misspelt setting. It is not an error, because
     * other programs may use the same prefix.
     */
    private void noteUnknownVariables(List<String> notes) {
        Map<String, String> known = new TreeMap<>();
        known.put(FILE_VARIABLE.substring(PREFIX.length()), FILE_VARIABLE);
        for (Setting<?> setting : Settings.ALL) {
            for (String variable : setting.serverVariables()) {
                known.put(variable.substring(PREFIX.length()), variable);
            }
        }
        for (String variable : new TreeMap<>(environment).keySet()) {
            if (variable.startsWith(PREFIX) && !known.containsValue(variable)) {
                String nearest = Spelling.nearest(variable.substring(PREFIX.length()), known.keySet());
                if (nearest != null) {
                    notes.add(variable + " is not a setting (did you mean " + known.get(nearest) + "?)");
                }
            }
        }
    }

    private @Nullable Path file(ConfigErrors errors) {
        if (file != null) {
            return file;
        }
        String named = environment.getOrDefault(FILE_VARIABLE, "");
        if (named.isEmpty()) {
            return Files.exists(DEFAULT_FILE) ? DEFAULT_FILE : null;
        }
        try {
            return UserPath.of(named);
        } catch (InvalidPathException e) {
            errors.add(FILE_VARIABLE, "cannot be '" + named + "': " + e.getReason());
            return null;
        }
    }

    /**
     * Rejects outbound settings in a configuration file that the user did not name, and that was only found in the
     * working directory. Such a file may have come with someone else's data directory. An outbound setting makes the
     * server run a command, or send credentials or data.
     */
    private static void rejectOutboundSettings(GivenValues values, ConfigErrors errors) {
        for (Setting<?> setting : Settings.ALL) {
            SettingOrigin origin = values.origin(setting);
            if (setting.outbound()
                    && origin.source() == SettingOrigin.Source.FILE
                    && !List.of("\"\"", "[]").contains(values.print(setting))) {
                errors.add(
                        origin.where(),
                        setting.path()
                                + " is not accepted from a configuration file found implicitly in the working directory."
                                + " If you trust this file, name it with --config");
            }
        }
    }
}
