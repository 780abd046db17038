package io.blockdb.system.verdict;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What an auditor asks about the table.
 *
 * @param from in microseconds; 0 for no start
 * @param to 0 for no end
 */
record Question(Form form, long from, long to) {
    static final String TABLE = "public.bills";

    enum Form {
        DIFF(Map.of("question", "diff")),
        LOG(Map.of("question", "log")),
        CORRECTIONS(Map.of("question", "diff", "kind", "changed,deleted")),
        FILTERED(Map.of("question", "diff", "prefix", "a")),
        SEARCH(Map.of("question", "find")),
        HISTORIES(Map.of("prefix", "a"));

        // Map.of is immutable.
        @SuppressWarnings("ImmutableEnumChecker")
        private final Map<String, String> parameters;

        Form(Map<String, String> parameters) {
            this.parameters = parameters;
        }
    }

    long endOr(long otherwise) {
        return to == 0 ? otherwise : to;
    }

    boolean selects(Model.Change change) {
        return switch (form) {
            case DIFF, LOG -> true;
            case SEARCH -> false; // It shows a state, and claims no change.
            case CORRECTIONS -> change.corrects;
            case FILTERED, HISTORIES -> change.key.startsWith("a");
        };
    }

    /** As the options of the command line. */
    String options() {
        return joined(" --%s %s");
    }

    /** As the query of a request. */
    String query() {
        return joined("&%s=%s").substring(1);
    }

    private String joined(String format) {
        Map<String, Object> all = new TreeMap<>(form.parameters);
        all.put("table", TABLE);
        all.put("from", Instant.EPOCH.plus(from, ChronoUnit.MICROS));
        all.put("to", Instant.EPOCH.plus(to, ChronoUnit.MICROS));
        all.values().removeIf(Instant.EPOCH::equals);
        return all.entrySet().stream()
                .map(each -> format.formatted(each.getKey(), each.getValue()))
                .collect(Collectors.joining());
    }
}
