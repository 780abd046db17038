package io.blockdb.server.config;

import io.blockdb.base.Spelling;
import io.blockdb.settings.Setting;
import java.util.ArrayList;
import java.util.List;

/** Collects everything that is wrong with the settings, so that a user can correct all mistakes at once. */
final class ConfigErrors {
    private final List<String> list = new ArrayList<>();

    /** Adds a mistake found at {@code where}. */
    void add(String where, String what) {
        list.add(where.isEmpty() ? what : where + ": " + what);
    }

    /** Adds that there is no setting of that name, and suggests the one that was probably meant. */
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
