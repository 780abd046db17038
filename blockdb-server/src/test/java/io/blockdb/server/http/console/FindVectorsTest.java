package io.blockdb.server.http.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Hits;
import io.blockdb.db.Options;
import io.blockdb.db.Query;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.testing.Program;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link Query} and the JavaScript client's {@code search}, with which the console adds up, give the same results. */
@Tag("gate")
class FindVectorsTest {
    private static final Path VECTORS = Path.of("../blockdb-proof/src/test/resources/vectors/find-v1.json");
    private static final Path TIMES = VECTORS.resolveSibling("times-v1.json");
    private static final String TYPES = "|:number|:time|:timestamp|:epoch_s|:epoch_ms|:epoch_us|:epoch_ns";
    private static final String ZONES =
            "UTC|GMT|WET|CET|MET|MEZ|WEST|WAT|CEST|MEST|MESZ|EET|CAT|SAST|EEST|EAT|AWST|HKT|SGT|JST"
                    + "|ACST|AEST|ACDT|AEDT|NZST|NZDT|EDT|EST|MDT|MST|PDT|AKDT|AKST|HST|CST|cet|+03|Z|";
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final TableName TABLE = TableName.of("t");

    @TempDir
    private Path temp;

    private final Random random = Seed.random();

    @Test
    void javaReproducesTheVectors() throws IOException {
        JsonNode vectors = JSON.readTree(VECTORS.toFile());
        String written = withResults(vectors);
        if (Boolean.getBoolean("blockdb.rewrite")) {
            Files.writeString(VECTORS, written);
        }
        assertEquals(Files.readString(VECTORS), written);
    }

    @Test
    void bothReadEachFormatOfTime() throws Exception {
        JsonNode times = JSON.readTree(TIMES.toFile()).get("cases");
        ObjectNode cases = JSON.createObjectNode().put("description", "times");
        ObjectNode records = cases.putObject("records");
        ArrayNode queries = cases.putArray("queries");
        for (int i = 0; i < times.size(); i++) {
            records.put(
                    "k" + i, "{\"i\":" + i + ",\"at\":" + times.get(i).get(1).asText() + "}");
            queries.addObject()
                    .putObject("query")
                    .put("where", "i = " + i)
                    .put("group_by", "at" + times.get(i).get(0).asText());
        }
        assertJavaScriptAgrees(cases);
        for (int i = 0; i < times.size(); i++) {
            JsonNode values =
                    JSON.readTree(queries.get(i).at("/result/groups/0/values").toString());
            assertEquals(
                    times.get(i).get(2), values.get("at" + times.get(i).get(0).asText()), times.get(i)::toString);
        }
    }

    @Test
    @Tag("full")
    void javaScriptReproducesThemAndRandomCases() throws Exception {
        ObjectNode cases = JSON.createObjectNode().put("description", "random");
        ObjectNode records = cases.putObject("records").putNull("erased");
        for (int i = 0; i < 150; i++) {
            records.put("k" + i, random.nextInt(20) == 0 ? value(0) : object(0));
        }
        ArrayNode queries = cases.putArray("queries");
        for (int i = Sample.size(250, 600); i > 0; i--) {
            queries.addObject().set("query", query());
        }
        assertJavaScriptAgrees(cases);
    }

    @Test
    @Tag("full")
    void bothReadMutatedTimesAlike() throws Exception {
        JsonNode times = JSON.readTree(TIMES.toFile()).get("cases");
        ObjectNode cases = JSON.createObjectNode().put("description", "mutated times");
        ObjectNode records = cases.putObject("records");
        for (int i = 0; i < 900; i++) {
            StringBuilder text = new StringBuilder(
                    JSON.readTree(times.get(random.nextInt(times.size())).get(1).asText())
                            .asText());
            int at = random.nextInt(text.length() + 1);
            text.replace(at, at + random.nextInt(3), any("|0|1|9| |:|-|+|.|,|T|z|e|M|(|\n|\u017f|\u0661"));
            records.put(
                    "k" + i,
                    JSON.createObjectNode()
                            .put("i", i)
                            .put("at", text.toString())
                            .toString());
        }
        ArrayNode queries = cases.putArray("queries");
        for (String fields : List.of("at:time, at:timestamp", "at:epoch_s, at:epoch_ns")) {
            queries.addObject().putObject("query").put("group_by", "i, " + fields);
        }
        assertJavaScriptAgrees(cases);
        for (JsonNode group : JSON.readTree(queries.get(0).at("/result/groups").toString())) {
            if (!group.at("/values/at:time").isNull()) {
                assertEquals(group.at("/values/at:time"), group.at("/values/at:timestamp"));
            }
        }
    }

    /** Adds Java's results to the cases, and asserts that JavaScript reproduces them and the fixed vectors. */
    private void assertJavaScriptAgrees(JsonNode cases) throws Exception {
        // The name of a group may have half of a surrogate pair, which UTF-8 cannot hold.
        String escaped = Pattern.compile("\\p{Cs}")
                .matcher(withResults(cases))
                .replaceAll(half -> Matcher.quoteReplacement(
                        "\\u%04x".formatted((int) half.group().charAt(0))));
        Path file = Files.writeString(temp.resolve("random.json"), escaped);
        Process node = new ProcessBuilder(
                        Program.NODE.require(), "src/test/js/find_test.mjs", VECTORS.toString(), file.toString())
                .redirectErrorStream(true)
                .start();
        int all = cases.get("queries").size()
                + JSON.readTree(VECTORS.toFile()).get("queries").size();
        assertEquals(all + " queries agree\n", new String(node.getInputStream().readAllBytes(), UTF_8));
    }

    /** The text of a file of vectors, with one query on each line. */
    private String withResults(JsonNode cases) throws IOException {
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults())) {
            db.createTable(TABLE, TablePolicy.VERSIONED, true);
            WriteBatch batch = new WriteBatch();
            for (Map.Entry<String, JsonNode> record : cases.get("records").properties()) {
                batch.put(
                        TABLE,
                        record.getKey().getBytes(UTF_8),
                        record.getValue().asText().getBytes(UTF_8));
            }
            db.write(batch);
            for (Map.Entry<String, JsonNode> record : cases.get("records").properties()) {
                if (record.getValue().isNull()) {
                    byte[] key = record.getKey().getBytes(UTF_8);
                    db.erase(TABLE, key, db.snapshot().newestSequence(TABLE, key), "asked", "");
                }
            }
            for (JsonNode each : cases.get("queries")) {
                ((ObjectNode) each).set("result", result(db, each.get("query")));
            }
        }
        return "{\n\"description\": " + cases.get("description") + ",\n\"records\": {\n"
                + cases.get("records").properties().stream()
                        .map(record -> "  " + TextNode.valueOf(record.getKey()) + ": " + record.getValue())
                        .collect(Collectors.joining(",\n"))
                + "\n},\n\"queries\": [\n"
                + cases.get("queries").valueStream().map(each -> "  " + each).collect(Collectors.joining(",\n"))
                + "\n]\n}\n";
    }

    private static JsonNode result(BlockDb db, JsonNode asked) throws IOException {
        Query query;
        try {
            query = Query.of(TABLE)
                    .where(asked.path("where").asText())
                    .order(asked.path("order").asText())
                    .groupBy(asked.path("group_by").asText())
                    .sum(asked.path("sum").asText())
                    .min(asked.path("min").asText())
                    .max(asked.path("max").asText());
        } catch (IllegalArgumentException e) {
            return TextNode.valueOf("refused");
        }
        Hits found = db.snapshot().search(query);
        ObjectNode result = JSON.createObjectNode();
        ArrayNode rows = result.putArray(query.isGrouped() ? "groups" : "keys");
        found.hits().forEach(hit -> rows.add(new String(hit.key(), UTF_8)));
        for (Hits.Group group : found.groups()) {
            ObjectNode row = rows.addObject().put("count", group.count());
            if (!group.mixedCurrencies().isEmpty()) {
                row.putPOJO("mixedCurrencies", group.mixedCurrencies());
            }
            ObjectNode values = row.putObject("values");
            group.values()
                    .forEach((name, value) ->
                            values.putPOJO(name, value instanceof BigDecimal number ? number.toPlainString() : value));
        }
        ObjectNode gaps = result.putObject("gaps");
        found.gaps().stream()
                .filter(gap -> gap.missing() + gap.unreadable() > 0)
                .forEach(gap -> gaps.putObject(gap.field())
                        .put("missing", gap.missing())
                        .put("unreadable", gap.unreadable()));
        return result;
    }

    /** One of the choices between bars. The first one is the most frequent. */
    private String any(String choices) {
        String[] all = choices.split("\\|", -1);
        return all[random.nextInt(3) == 0 ? 0 : random.nextInt(all.length)];
    }

    /** The first choice, or seldom another one. */
    private String mostly(String usual, String odd) {
        return any(random.nextInt(12) == 0 ? odd : usual);
    }

    private String several(int most, String separator, Supplier<String> item) {
        return Stream.generate(item).limit(1 + random.nextInt(most)).collect(Collectors.joining(separator));
    }

    private String number() {
        return any("|-")
                + mostly("1|0|2|10|12345678901234567890", "01|+1||" + "9".repeat(101))
                + mostly("|.5|.50|.0|.001", ".|,5")
                + mostly("||e1|E-2|e+0", "e100|e-101|e999999999|e0000000001|e");
    }

    private String time() {
        String date = mostly("2026|2024|1969", "0000|-0001|-0000|+2026|+12026|12026|+292277|-290400|26")
                + mostly("-03-01|-03-31|-02-28|-12-31|-01-01", "-02-29|-04-31|-13-01|-00-10|-03-00|-3-1|/03/01");
        return random.nextInt(4) == 0
                ? date
                : date
                        + mostly("T| ", "t|  |_")
                        + mostly("00:00|23:59|10:30", "24:00|10|10:60|1:30")
                        + mostly("|:00|:59.5|:00.000001|:01.123456789", ":60|:00.|:00,5|.5|:00.1234567891")
                        + mostly(
                                "Z||+00|+01|-01:00|+05:30| " + any(ZONES),
                                "z|+0100|+1|+18:00|+18:01|-00:00|+01:00:30|+01:| UTC|+01:60");
    }

    private String text() {
        return any("x|xy|X||é|É|ß|Ss|ΟΣ|σ|İ|\uffee|\ud83d\ude00|it is|true");
    }

    private String value(int depth) {
        return switch (random.nextInt(depth < 2 ? 11 : 8)) {
            case 0, 1 -> number().replaceAll("^-?$|^-?[.e,E].*", "1");
            case 2 -> '"' + mostly("", " |\\t|\u00a0|\u2003") + number() + '"';
            case 3, 4, 5 -> '"' + time() + '"';
            case 6 -> '"' + text() + mostly("", "\\u0000|\\ud800|\\\"|" + "y".repeat(997)) + '"';
            case 7 -> any("true|false|null|[]|{ }");
            case 8, 9 -> "[" + several(3, ", ", () -> value(depth + 1)) + "]";
            default -> object(depth + 1);
        };
    }

    private String object(int depth) {
        String currency = "\"%s\": %s,"
                .formatted(
                        any("currency|WÄHRUNG|fee Ccy|current|concurrency|payCurrency|Valuta"),
                        any("\"EUR\"|\"eur \"|\"$\"|\"A\"|\"B\"|\"C\"|\"D\"|\"\"|\"1.3.\"|[\"X\"]|7"));
        return "{" + (random.nextBoolean() ? currency : "")
                + several(4, ",", () -> '"' + any("a|b|c d|\\u0061") + "\": " + value(depth)) + "}";
    }

    private String path() {
        return any("a|b|'c d'|\"a\"|a.a|a.b");
    }

    private String field() {
        return path() + any(TYPES);
    }

    private String comparison() {
        String type = any(TYPES);
        Supplier<String> literal = () -> type.matches(":time.*|:epoch.*")
                ? "'" + time() + "'"
                : !type.isEmpty() || random.nextBoolean() ? number() : mostly("'" + text() + "'", "true|false");
        return switch (random.nextInt(11)) {
            case 0 -> path() + any(" contains | starts with | not contains ") + "'" + text() + "'";
            case 1 -> path() + type + any(" in (| not in (| IN(") + several(3, ", ", literal) + ")";
            case 2 -> path() + type + mostly(" is empty| IS NOT empty", " is| is not 1");
            case 3, 4 ->
                path() + ":nocase" + any(" = | != | >= | contains | starts with ") + mostly("'" + text() + "'", "1");
            default -> path() + type + mostly(" >= | < |<=| > |=| != |<>", " == | =< | ") + literal.get();
        };
    }

    private String condition(int depth) {
        return several(
                2,
                any(" or | and | AND "),
                () -> any("|||not ")
                        + (depth < 2 && random.nextInt(4) == 0 ? "(" + condition(depth + 1) + ")" : comparison()));
    }

    private ObjectNode query() {
        ObjectNode query = JSON.createObjectNode();
        if (random.nextInt(3) > 0) {
            query.put("where", condition(0));
        }
        if (random.nextBoolean()) {
            return random.nextBoolean()
                    ? query
                    : query.put("order", several(2, ", ", () -> field() + any("|:desc|:asc")));
        }
        if (random.nextBoolean()) {
            query.put("group_by", several(2, ",", () -> field() + any("||:day|:month|:year")));
        }
        return query.put("sum", path() + any("|:number")).put(any("min|max"), several(2, ",", this::field));
    }
}
