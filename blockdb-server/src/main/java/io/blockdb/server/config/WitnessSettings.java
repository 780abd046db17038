package io.blockdb.server.config;

import io.blockdb.proof.MalformedException;
import io.blockdb.proof.NoteKey;
import io.blockdb.proof.SignedNote;
import io.blockdb.witness.Witness;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The witnesses in the table {@code [anchors]}, and the table {@code [witness]}: this server as a witness. */
final class WitnessSettings {
    static final Setting<List<WitnessConfig.Remote>> WITNESSES = new Setting<>(
            "anchors",
            "witnesses",
            SettingTypes.list(
                    "a list of witnesses, each \"KEY URL\"", WitnessSettings::remote, WitnessConfig.Remote::toString),
            "",
            "Witnesses that cosign the checkpoints, each as its key, a space and its address. See docs/witnesses.md.");
    static final Setting<Optional<Path>> SECRET_FILE = new Setting<>(
            "anchors",
            "submission_secret_file",
            SettingTypes.fileOrNone(),
            "",
            "File with the secret behind the keys by which witnesses know the ledgers: openssl rand -hex 32.",
            "It is the same on all members, and never changes.");
    static final Setting<String> NAME = new Setting<>(
            "witness",
            "name",
            SettingTypes.text(
                    "up to 200 characters without spaces and +, or \"\"",
                    name -> name.isEmpty() || (name.length() <= 200 && SignedNote.isKeyName(name))),
            "",
            "The name in this witness's key, such as witness.example.com. Empty: the server is no witness.");
    static final Setting<Optional<Path>> DIRECTORY = new Setting<>(
            "witness",
            "directory",
            SettingTypes.fileOrNone(),
            "",
            "Directory for its key and for what it has cosigned, outside the data directory. Never copy or restore it.");
    static final Setting<List<Witness.Log>> LOGS = new Setting<>(
            "witness",
            "logs",
            SettingTypes.list(
                    "a list of keys of logs, each name+key_id+base64", WitnessSettings::log, Witness.Log::toString),
            "",
            "Keys of the logs that it cosigns. If a log's origin is not its key's name, add a space and the origin.");

    static final List<Setting<?>> ALL = List.of(WITNESSES, SECRET_FILE, NAME, DIRECTORY, LOGS);

    /** A checkpoint has room for 64 lines, and the members need some. */
    private static final int WITNESSES_MAX = 32;

    private WitnessSettings() {}

    private static Optional<WitnessConfig.Remote> remote(String text) {
        String[] words = text.strip().split(" +", -1);
        try {
            NoteKey key = NoteKey.ofWitness(words[0]);
            boolean addressed =
                    words.length == 2 && AnchorSettings.isWebAddress(words[1]) && words[1].matches("[^?#]*");
            return addressed && key.name().matches("\\P{C}{1,200}")
                    ? Optional.of(new WitnessConfig.Remote(key, URI.create(words[1])))
                    : Optional.empty();
        } catch (MalformedException e) {
            return Optional.empty();
        }
    }

    private static Optional<Witness.Log> log(String text) {
        try {
            return Optional.of(Witness.Log.parse(text));
        } catch (MalformedException e) {
            return Optional.empty();
        }
    }

    /** Checks the settings against one another. */
    static void check(SettingValues values, ConfigErrors errors) {
        List<WitnessConfig.Remote> witnesses = values.get(WITNESSES);
        if (!witnesses.isEmpty() && values.get(SECRET_FILE).isEmpty()) {
            ConfigConstraints.add(values, errors, WITNESSES, "needs " + SECRET_FILE.path() + " as well");
        }
        long names =
                witnesses.stream().map(each -> each.key().name()).distinct().count();
        if (names < witnesses.size() || names > WITNESSES_MAX) {
            ConfigConstraints.add(values, errors, WITNESSES, "takes at most 32 witnesses, each with a name of its own");
        }
        Optional<Path> directory = values.get(DIRECTORY);
        if (!values.get(NAME).isEmpty() && directory.isEmpty()) {
            ConfigConstraints.add(values, errors, NAME, "needs " + DIRECTORY.path() + " as well");
        }
        if (values.get(NAME).isEmpty() && !values.get(LOGS).isEmpty()) {
            ConfigConstraints.add(values, errors, LOGS, "needs " + NAME.path() + " as well");
        }
        Path data = values.get(DatabaseSettings.DATA_DIR).toAbsolutePath().normalize();
        if (directory.isPresent()
                && directory.get().toAbsolutePath().normalize().startsWith(data)) {
            ConfigConstraints.add(
                    values,
                    errors,
                    DIRECTORY,
                    "must be outside the data directory, because a restored witness could sign a second history");
        }
    }

    static WitnessConfig config(SettingValues values) {
        return new WitnessConfig(
                values.get(WITNESSES),
                values.get(SECRET_FILE).orElse(null),
                values.get(NAME),
                values.get(NAME).isEmpty() ? null : values.get(DIRECTORY).orElse(null),
                values.get(LOGS));
    }
}
