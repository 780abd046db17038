package io.blockdb.server.config;

import io.blockdb.base.Spelling;
import io.blockdb.settings.Setting;
import java.util.ArrayList;
import java.util.List;

/** Collects all configuration errors, so that the user can correct them in one go. */
final class ConfigErrors {
    private final List<String> list = new ArrayList<>();

    /** Adds an error. {@code where} is its source, such as a flag or a file position, and may be empty. */
    void add(String where, String what) {
        list.add(where.isEmpty() ? what : where + ": " + what);
    }

    /** Adds an error for an unknown setting, and suggests a similar name if there is one. */
    void unknown(String where, String path) {
        int dot = path.lastIndexOf('.');
        List<String> known = new ArrayList<>();
        for (Setting<?> setting : Settings.ALL) {
            known.add(setting.path());
        }
        String nearest = Spelling.nearest(path, known);
        if (nearest == null) {
            String name = path.substring(dot + 1);
            nearest = known.stream()
                    .filter(candidate -> candidate.endsWith("." + name))
                    .findFirst()
                    .orElse(null);
        }
        add(where, "unknown setting '" + path + "'" + (nearest == null ? "" : " (did you mean '" + nearest + "'?)"));
    }

    boolean isEmpty() {
        return list.isEmpty();
    }

    List<String> list() {
        return List.copyOf(list);
    }
}
