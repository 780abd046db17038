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

/** All settings with the origin of their values, and variables that are not settings. */
final class SettingFindings {
    private static final String SECTION = "setting";
    private static final String PREFIX = "BLOCKDB_";

    /** Variables that launchers read. */
    private static final List<String> OF_LAUNCHERS = List.of("BLOCKDB_CDS", "BLOCKDB_JAVA_HOME", "BLOCKDB_JAVA_OPTS");

    /** Words in the names of variables that may hold a secret. Such a variable is reported as set, but never shown. */
    private static final Set<String> SECRET = Set.of("TOKEN", "PASSWORD", "SECRET");

    private SettingFindings() {}

    /** Returns the findings. */
    static List<Finding> all(RootCommand root, Streams streams) {
        List<Finding> findings = new ArrayList<>();
        List<String> known = new ArrayList<>(OF_LAUNCHERS);
        for (EffectiveSetting setting : root.list()) {
            setting.variables().stream().filter(name -> name.startsWith(PREFIX)).forEach(known::add);
            String value = setting.value().isEmpty() ? "not set" : setting.value();
            findings.add(Finding.ok(SECTION, setting.name(), value + " (" + setting.origin() + ")"));
        }
        for (Map.Entry<String, String> each : new TreeMap<>(streams.environment()).entrySet()) {
            String name = each.getKey();
            if (OF_LAUNCHERS.contains(name)) {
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
