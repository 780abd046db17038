package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.PATH_OR_NONE;
import static io.blockdb.settings.SettingTypes.list;
import static io.blockdb.settings.SettingTypes.orNone;
import static io.blockdb.settings.SettingTypes.text;

import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SignedNote;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import io.blockdb.witness.Witness;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The settings in the {@code [witness]} section, which make this server a witness for other logs. */
public final class WitnessSettings {
    static final SettingTable TABLE =
            new SettingTable("witness", "This server as a witness for other logs. See docs/audit/witnesses.md.");

    public static final Setting<Optional<String>> NAME = TABLE.declare(
                    "name",
                    orNone(text(
                            "up to 200 characters without spaces and +",
                            name -> name.length() <= 200 && SignedNote.isKeyName(name))),
                    "")
            .help("Name in the witness key, such as witness.example.com. \"\" disables the witness.");
    public static final Setting<Optional<Path>> DIRECTORY = TABLE.declare("directory", PATH_OR_NONE, "")
            .help(
                    "Directory for the witness key and cosigned checkpoints, outside the data directory. Never copy",
                    "or restore it.");
    public static final Setting<List<Witness.Log>> LOGS = TABLE.declare(
                    "logs", list("a list of keys of logs, each name+key_id+base64", WitnessSettings::log), "")
            .help(
                    "Public keys of the logs to cosign. Use \"KEY ORIGIN\" if a log's origin differs from its key",
                    "name.");

    private WitnessSettings() {}

    private static Optional<Witness.Log> log(String text) {
        try {
            return Optional.of(Witness.Log.parse(text));
        } catch (MalformedException e) {
            return Optional.empty();
        }
    }
}
