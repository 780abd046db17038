package io.blockdb.server.config;

import static io.blockdb.testing.Await.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import io.blockdb.testing.GeneratedText;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Generates the manual's lists of settings, routes and metrics. */
@Tag("gate")
class ServerReferenceTest {
    private static final Pattern FAMILY = Pattern.compile("# HELP (\\w+) (.*)\n# TYPE \\1 (\\w+)\n((?:\\1.*\n)*+)");
    private static final Pattern LABEL = Pattern.compile("[{,](?!le=|shard=)(\\w+)=\"");

    @Test
    void settings() throws IOException {
        GeneratedText text = new GeneratedText();
        for (SettingTable table : Settings.TABLES) {
            text.section("[" + table.name() + "]", table.about()).table("setting", "default", "meaning", "also");
            for (Setting<?> setting : table.settings()) {
                if (!setting.secret()) {
                    text.row(
                            "`" + setting.name() + "`",
                            "`" + ConfigText.literal(setting, setting.standard()) + "`",
                            String.join(" ", setting.help()),
                            GeneratedText.code(Stream.concat(setting.flags().stream(), setting.variables().stream())
                                    .toList()));
                }
            }
        }
        text.assertIn("reference/settings.md", "settings");
    }

    @Test
    void routes() throws IOException {
        JsonNode api = new ObjectMapper()
                .readTree(Files.readString(Path.of("src/main/resources/io/blockdb/server/http/openapi.json")));
        GeneratedText text = new GeneratedText();
        for (JsonNode tag : api.get("tags")) {
            text.section(tag.get("name").asText(), tag.get("description").asText())
                    .table("route", "does", "access");
            for (Map.Entry<String, JsonNode> path : api.get("paths").properties()) {
                for (Map.Entry<String, JsonNode> method : path.getValue().properties()) {
                    JsonNode operation = method.getValue();
                    if (operation.path("tags").path(0).equals(tag.get("name"))) {
                        text.row(
                                "`" + method.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey() + "`",
                                operation.get("summary").asText(),
                                operation.get("x-access").asText().toLowerCase(Locale.ROOT));
                    }
                }
            }
        }
        text.assertIn("reference/routes.md", "routes");
    }

    @Test
    void metrics(@TempDir Path temp) throws Exception {
        String page = Files.readString(Path.of("../docs/reference/metrics.md"));
        String occasional = page.substring(page.lastIndexOf("<!-- end -->"));
        Set<String> listed = new HashSet<>();
        Predicate<String> isNew = name -> !occasional.contains("`" + name + "`") && listed.add(name);
        try (RunningServer server = new RunningServer(temp.resolve("alone"), Map.of())) {
            metricsOf(server, "blockdb_http_response_bytes_total{", isNew).assertIn("reference/metrics.md", "metrics");
        }
        try (ShardedServers cluster =
                new ShardedServers(temp, 2, Map.of("redis.port", Integer.toString(Ports.reserve())))) {
            metricsOf(cluster.member(0), "blockdb_shard_failed{", isNew)
                    .assertIn("reference/metrics.md", "cluster-metrics");
        }
    }

    /** @param awaited the series that appears last */
    private static GeneratedText metricsOf(RunningServer server, String awaited, Predicate<String> wanted)
            throws Exception {
        await(awaited, () -> server.get("/metrics").body().contains(awaited));
        GeneratedText table = new GeneratedText().table("name", "type", "labels", "meaning");
        for (Matcher family = FAMILY.matcher(server.get("/metrics").body()); family.find(); ) {
            if (wanted.test(family.group(1))) {
                List<String> labels = LABEL.matcher(family.group(4))
                        .results()
                        .map(label -> label.group(1))
                        .distinct()
                        .toList();
                table.row("`" + family.group(1) + "`", family.group(3), GeneratedText.code(labels), family.group(2));
            }
        }
        return table;
    }
}
