package io.blockdb.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the alerts and the dashboard against the types of the metrics in docs/reference/metrics.md, and against the runbook. */
class DeployedQueriesTest {
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `(\\w+)` \\| (\\w+) \\|");
    private static final Pattern CALL = Pattern.compile("\\b(rate|irate|increase|deriv|delta|predict_linear)\\((\\w+)");

    /** The alert's name, what it means, what to look at, and what to do. */
    private static final Pattern RUNBOOK_ENTRY =
            Pattern.compile("### (\\w+)\n\n.+\n\n- \\*\\*Look at\\*\\* .+\n- \\*\\*Do:\\*\\* .+");

    private static Map<String, String> types() throws IOException {
        Map<String, String> types = new TreeMap<>();
        Matcher row = ROW.matcher(Files.readString(Path.of("../docs/reference/metrics.md")));
        while (row.find()) {
            types.put(row.group(1), row.group(2));
        }
        return types;
    }

    @ParameterizedTest
    @ValueSource(strings = {"prometheus/blockdb-alerts.yml", "grafana/blockdb.json"})
    void countersAreRatedAndGaugesAreNot(String file) throws IOException {
        Map<String, String> types = types();
        Matcher call = CALL.matcher(Files.readString(Path.of("../deploy", file)));
        int calls = 0;
        for (; call.find(); calls++) {
            String metric = call.group(2);
            String type = types.getOrDefault(metric, types.get(metric.replaceAll("_(bucket|count|sum)$", "")));
            assertTrue(
                    type != null, () -> file + " uses " + metric + ", which docs/reference/metrics.md does not have");
            boolean counts = !type.equals("gauge");
            boolean rated = call.group(1).matches("i?rate|increase");
            assertEquals(counts, rated, () -> file + " has " + call.group() + ", and it is a " + type);
        }
        assertTrue(calls > 3, file);
    }

    @ParameterizedTest
    @ValueSource(strings = {"blockdb-alerts-test.yml", "blockdb-follow-alerts-test.yml"})
    @Tag("full")
    void alertsFireWhenTheyShould(String file) throws Exception {
        Process promtool = new ProcessBuilder(
                        Program.PROMTOOL.require(), "test", "rules", "src/test/prometheus/" + file)
                .redirectErrorStream(true)
                .start();
        String said = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, promtool.waitFor(), said);
    }

    @Test
    void eachAlertLinksToItsOwnEntryOfTheRunbook() throws IOException {
        List<String> alerts = new ArrayList<>();
        for (String file : List.of("blockdb-alerts.yml", "blockdb-follow-alerts.yml")) {
            String[] rules =
                    Files.readString(Path.of("../deploy/prometheus", file)).split("- alert: ", -1);
            assertTrue(rules.length > 1, file);
            for (String rule : List.of(rules).subList(1, rules.length)) {
                String name = rule.substring(0, rule.indexOf('\n'));
                assertTrue(
                        rule.contains("runbook_url: docs/operate/runbook.md#" + name.toLowerCase(Locale.ROOT) + "\n"),
                        name);
                alerts.add(name);
            }
        }

        assertEquals(
                alerts.stream().sorted().toList(),
                RUNBOOK_ENTRY
                        .matcher(Files.readString(Path.of("../docs/operate/runbook.md")))
                        .results()
                        .map(entry -> entry.group(1))
                        .sorted()
                        .toList());
    }
}
