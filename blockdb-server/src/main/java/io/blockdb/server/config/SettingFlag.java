package io.blockdb.server.config;

import io.blockdb.settings.Setting;
import java.util.ArrayList;
import java.util.List;

/**
 * A command-line option of the server that sets a setting.
 *
 * @param setting the setting's full name, such as {@code server.port}
 * @param names the option's names, such as {@code -p} and {@code --port}
 * @param label the placeholder for the option's argument in the help, or empty if it takes none
 * @param value the value that an option without an argument assigns, otherwise empty
 * @param purpose the help text, including the default
 */
public record SettingFlag(String setting, List<String> names, String label, String value, String purpose) {
    /** Returns the options of all settings that have one, in the order of the configuration file. */
    public static List<SettingFlag> all() {
        List<SettingFlag> flags = new ArrayList<>();
        for (Setting<?> setting : Settings.ALL) {
            if (!setting.flags().isEmpty()) {
                flags.add(of(setting));
            }
        }
        return flags;
    }

    private static SettingFlag of(Setting<?> setting) {
        if (setting.flagName().startsWith("--disable-")) {
            return new SettingFlag(
                    setting.path(), setting.flags(), "", "false", "Sets " + setting.path() + " to false.");
        }
        return new SettingFlag(setting.path(), setting.flags(), setting.label(), "", setting.flagHelp());
    }
}
