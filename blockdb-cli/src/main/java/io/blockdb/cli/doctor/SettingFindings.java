package io.blockdb.cli.doctor;

import io.blockdb.base.Spelling;
import io.blockdb.cli.options.EffectiveSetting;
import io.blockdb.cli.options.RootCommand;
import io.blockdb.cli.output.Streams;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The {@code doctor} findings that list each setting with the origin of its value, and warn about unknown
 * {@code BLOCKDB_} environment variables.
 */
final class SettingFindings {
    private static final String SECTION = "setting";
    private static final String PREFIX = "BLOCKDB_";

    /** The environment variables that the launcher scripts read, rather than this program. */
    private static final List<String> LAUNCHER_VARIABLES =
            List.of("BLOCKDB_CDS", "BLOCKDB_JAVA_HOME", "BLOCKDB_JAVA_OPTS");

    /**
     * Substrings that mark an environment variable's name as secret. Such a variable is reported as set, but its value
     * is never shown.
     */
    private static final Set<String> SECRET = Set.of("TOKEN", "PASSWORD", "SECRET");

    private SettingFindings() {}

    /** Returns the findings for all settings and {@code BLOCKDB_} environment variables. */
    static List<Finding> all(RootCommand root, Streams streams) {
        List<Finding> findings = new ArrayList<>();
        List<String> known = new ArrayList<>(LAUNCHER_VARIABLES);
        for (EffectiveSetting setting : root.list()) {
            setting.variables().stream().filter(name -> name.startsWith(PREFIX)).forEach(known::add);
            String value = setting.value().isEmpty() ? "not set" : setting.value();
            findings.add(Finding.ok(SECTION, setting.name(), value + " (" + setting.origin() + ")"));
        }
        for (Map.Entry<String, String> each : new TreeMap<>(streams.environment()).entrySet()) {
            String name = each.getKey();
            if (LAUNCHER_VARIABLES.contains(name)) {
                findings.add(Finding.ok(SECTION, name, shown(name, each.getValue()) + " (environment)"));
            } else if (name.startsWith(PREFIX) && !known.contains(name)) {
                List<String> names = known.stream()
                        .map(variable -> variable.substring(PREFIX.length()))
                        .toList();
                String nearest = Spelling.nearest(name.substring(PREFIX.length()), names);
                findings.add(Finding.warning(
                        SECTION,
                        name,
                        shown(name, each.getValue()) + " (environment): not used by this program",
                        nearest == null
                                ? "unset it, unless another program reads it"
                                : "did you mean " + PREFIX + nearest + "?"));
            }
        }
        return findings;
    }

    private static String shown(String name, String value) {
        return SECRET.stream().anyMatch(name::contains) ? "set" : value;
    }
}
