package io.blockdb.server.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.TrialServer;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Imports and ingests random rows with random rights, and compares table, counts and reasons with a model. */
@Timeout(600)
@Tag("gate")
class RowAccountingTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<String> STRAY = List.of("[{'a': 1}]", "[{\"id\":", "{", "[", "oops", "{\"u\":1}");

    private final Random random = Seed.random();
    private BlockDb db;
    private RunningServer http;

    /** @param id null for a malformed row */
    private record Row(String id, int unique, int second, int other) {
        String json() {
            return id == null
                    ? "{}"
                    : "{\"id\":\"%s\",\"u\":\"u%d\",\"w\":\"w%d\",\"v\":\"v%d\"}".formatted(id, unique, second, other);
        }

        String csv() {
            return id == null ? "a,b,c,d,e" : id + ",u" + unique + ",w" + second + ",v" + other;
        }
    }

    /** A table with some rows, a principal, and what the table must hold. */
    private final class Model {
        final TableName table;
        final boolean versioned;
        final boolean reads = random.nextBoolean();
        final boolean indexed;
        final String token;
        final Map<String, Row> rows = new TreeMap<>();
        final Set<String> own = new HashSet<>();
        final Set<Row> seen = new HashSet<>();
        final int keys = 3 + random.nextInt(80);

        Model(String name, boolean ingest) throws IOException {
            table = TableName.of(name);
            versioned = !ingest && random.nextInt(3) == 0;
            indexed = random.nextBoolean() && (reads || !ingest);
            db.createTable(table, versioned ? TablePolicy.VERSIONED : TablePolicy.WRITE_ONCE, false);
            if (indexed) {
                db.createUniqueIndex(table, "by_u", "u", "");
                db.createUniqueIndex(table, "by_w", "w", "");
            }
            List<Grant> grants =
                    reads ? List.of(Grant.of(Role.WRITER), Grant.of(Role.READER)) : List.of(Grant.of(Role.WRITER));
            String id = db.principals().add(name, grants, "").id();
            token = "Authorization: Bearer "
                    + db.principals().createToken(id, "", 0, "").text().reveal();
            for (Row row : rows(random.nextInt(12))) {
                if (apply(row, false).equals("written")) {
                    db.put(table, row.id.getBytes(UTF_8), row.json().getBytes(UTF_8));
                }
            }
            own.clear();
            seen.clear();
        }

        /** A key keeps its unique values, because a batch may swap such values, and single rows may not. */
        List<Row> rows(int count) {
            return random.ints(count, 0, keys)
                    .mapToObj(key -> new Row(
                            random.nextInt(15) == 0 ? null : "k" + key,
                            key * 2 / 3,
                            (key + 3) * 3 / 4,
                            random.nextInt(2)))
                    .toList();
        }

        /** Returns "written", "existing", or a pattern for the reason of the refusal. */
        String apply(Row row, boolean ingest) {
            if (row.id == null) {
                return "is missing|expected 4 fields";
            }
            Row stored = rows.get(row.id);
            boolean repeated = !seen.add(row);
            if (stored != null && !versioned) {
                boolean compared = reads || (ingest && own.contains(row.id));
                if (!compared || !stored.equals(row)) {
                    return "'" + row.id + "' already exists";
                }
                return !ingest && repeated ? "same key and value" : "existing";
            }
            if (indexed
                    && stored == null
                    && rows.values().stream()
                            .anyMatch(each -> each.unique == row.unique || each.second == row.second)) {
                return "unique index";
            }
            rows.put(row.id, row);
            own.add(row.id);
            return "written";
        }

        JsonNode send(String target, String body) throws IOException {
            Answer answer = http.post("/api/v1/" + target, body, token);
            assertEquals(200, answer.status(), answer::toString);
            return JSON.readTree(answer.body());
        }

        void checkTable(String input) throws IOException {
            List<String> stored = new ArrayList<>();
            try (Cursor cursor = db.cursor(table, KeyRange.all())) {
                while (cursor.next()) {
                    stored.add(new String(cursor.value(), UTF_8));
                }
            }
            assertEquals(rows.values().stream().map(Row::json).toList(), stored, input);
        }
    }

    @Test
    void everyRowHasItsTrueOutcome(@TempDir Path directory) throws IOException {
        try (TrialServer server =
                new TrialServer(directory, Map.of("auth.enabled", "true", "limits.batch_operations", "16"))) {
            db = server.node().database();
            http = RunningServer.at(server.port());
            for (int round = Sample.size(15, 80); round > 0; round--) {
                importInto(new Model("file" + round, false));
                ingestInto(new Model("events" + round, true));
            }
        }
    }

    private void importInto(Model model) throws IOException {
        List<Row> rows = model.rows(1 + random.nextInt(50));
        boolean csv = random.nextBoolean();
        String file = rows.stream()
                .map(csv ? Row::csv : Row::json)
                .collect(Collectors.joining("\n", csv ? "id,u,w,v\n" : "\n", "\n"));
        String target = "import?key=id&skip_failed=true&table=" + model.table + (csv ? "&format=csv" : "");
        List<String> keys = rows.stream().map(Row::id).filter(Objects::nonNull).toList();
        long known = model.rows.keySet().stream().filter(keys::contains).count();
        List<String> expected =
                rows.stream().map(row -> model.apply(row, false)).toList();

        JsonNode dry = model.send(target + "&dry_run=true", file);
        JsonNode answer = model.send(target, file);

        model.checkTable(file);
        assertEquals(
                model.versioned && model.reads ? known : 0,
                dry.path("replacing").asLong(),
                file);
        assertEquals(
                keys.size() - Set.copyOf(keys).size(), dry.path("repeated_keys").asInt(), file);
        for (JsonNode report : model.reads ? List.of(dry, answer) : List.of(answer)) {
            checkCounts(expected, report, "imported", "failed");
            for (JsonNode row : report.get("rows")) {
                String outcome = row.path("reason").asText("written").replace("it is already there", "existing");
                String wanted = expected.get(row.get("line").asInt() - 2);
                assertTrue(
                        Pattern.compile(wanted).matcher(outcome).find(), () -> wanted + ", but " + row + " of " + file);
            }
        }
    }

    private void ingestInto(Model model) throws IOException {
        List<Row> rows = new ArrayList<>(model.rows(2 + random.nextInt(50)));
        List<String> lines = new ArrayList<>(rows.stream().map(Row::json).toList());
        boolean enveloped = random.nextInt(3) == 0;
        if (!enveloped) {
            int place = random.nextBoolean() ? 0 : random.nextInt(rows.size());
            rows.add(place, new Row(null, 0, 0, 0));
            lines.add(place, STRAY.get(random.nextInt(STRAY.size())));
        }
        String body = enveloped ? "{\"logs\":" + lines + "}" : String.join("\n", lines);
        List<String> expected = rows.stream().map(row -> model.apply(row, true)).toList();

        JsonNode answer =
                model.send("ingest/" + model.table + "?key=id&refused=bad" + (enveloped ? "&array=logs" : ""), body);

        model.checkTable(body);
        checkCounts(expected, answer, "written", "refused");
    }

    private static void checkCounts(List<String> expected, JsonNode answer, String written, String refused) {
        int added = Collections.frequency(expected, "written");
        int existing = Collections.frequency(expected, "existing");
        assertEquals(
                List.of(added, existing, expected.size() - added - existing),
                Stream.of(written, "existing", refused)
                        .map(name -> answer.get(name).asInt())
                        .toList(),
                () -> expected + " " + answer);
    }
}
