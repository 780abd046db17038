package io.blockdb.server.http.openapi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.Description;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.json.HttpProblem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks that the API description is complete and consistent. */
class OpenApiTest {
    private final Description description;

    OpenApiTest() throws IOException {
        description = new Description();
    }

    @Test
    void descriptionHasThisVersion() throws IOException {
        Matcher version = Pattern.compile("<artifactId>blockdb-parent</artifactId>\\s*<version>([^<]+)")
                .matcher(Files.readString(Path.of("pom.xml")));
        assertTrue(version.find());
        assertEquals("3.1.0", description.document().get("openapi"));
        assertEquals(
                version.group(1),
                JsonTree.object(description.document().get("info")).get("version"));
    }

    @Test
    void examplesAreWhatTheirSchemasSay() {
        List<String> problems = new ArrayList<>();
        for (Description.Operation operation : description.operations().values()) {
            String at = operation.id();
            if (operation.body() != null) {
                problems.addAll(prefixed(at + " body", operation.body(), operation.example()));
            }
            for (Map<String, @Nullable Object> parameter : operation.parameters()) {
                assertNotNull(parameter.get("description"), at);
                if (Boolean.TRUE.equals(parameter.get("required"))) {
                    problems.addAll(prefixed(
                            at + " " + parameter.get("name"), parameter.get("schema"), parameter.get("example")));
                }
            }
            operation.responses().forEach((status, response) -> {
                for (Object media : Description.forms(response).values()) {
                    Map<String, @Nullable Object> form = JsonTree.object(media);
                    if (form.containsKey("example")) {
                        problems.addAll(prefixed(at + " " + status, form.get("schema"), form.get("example")));
                    }
                }
            });
        }
        assertEquals(List.of(), problems);
    }

    /** A generator makes a union of all media types of a response, and a required field of one with a default. */
    @Test
    void generatedTypesAreUsable() {
        List<String> problems = new ArrayList<>();
        for (Description.Operation operation : description.operations().values()) {
            if (operation.body() != null) {
                checkTypes(operation.id() + " body", operation.body(), problems);
            }
            operation.responses().forEach((status, response) -> {
                String at = operation.id() + " " + status;
                Map<String, @Nullable Object> content = JsonTree.object(response.getOrDefault("content", Map.of()));
                List<@Nullable Object> schemas = content.values().stream()
                        .map(media -> JsonTree.object(media).get("schema"))
                        .distinct()
                        .toList();
                // The first type is the default. If that is text, JSON must be listed too, for clients that request it.
                if (schemas.size() > 1 && content.keySet().iterator().next().endsWith("json")) {
                    problems.add(at + " has several types: move all but JSON to x-other-content");
                }
                schemas.forEach(schema -> checkTypes(at, schema == null ? Map.of() : schema, problems));
            });
        }
        assertEquals(List.of(), problems);
    }

    private void checkTypes(String at, @Nullable Object part, List<String> problems) {
        Map<String, @Nullable Object> schema = description.schemas().resolved(part);
        if (schema.containsKey("default")) {
            problems.add(at + " has a default: name it in the description");
        }
        if (!schema.containsKey("type") && !schema.containsKey("allOf")) {
            problems.add(at + " has no type");
        }
        if ("object".equals(schema.get("type"))
                && !schema.containsKey("properties")
                && !schema.containsKey("additionalProperties")) {
            problems.add(at + " is an object that can have no fields");
        }
        JsonTree.array(schema.get("allOf")).forEach(one -> checkTypes(at, one, problems));
        JsonTree.object(schema.getOrDefault("properties", Map.of()))
                .forEach((name, field) -> checkTypes(at + "." + name, field, problems));
        if (schema.containsKey("items")) {
            checkTypes(at + "[]", schema.get("items"), problems);
        }
    }

    private List<String> prefixed(String prefix, @Nullable Object schema, @Nullable Object value) {
        return description.schemas().problems(schema, value).stream()
                .map(problem -> prefix + ": " + problem)
                .toList();
    }

    @Test
    void pathsAndParametersNameTheSame() {
        for (Description.Operation operation : description.operations().values()) {
            Set<String> inPath = new TreeSet<>();
            Matcher matcher = Pattern.compile("\\{([^}]+)}").matcher(operation.path());
            while (matcher.find()) {
                inPath.add(matcher.group(1));
            }
            Set<String> declared = new TreeSet<>();
            Set<String> all = new TreeSet<>();
            for (Map<String, @Nullable Object> parameter : operation.parameters()) {
                assertTrue(all.add(parameter.get("in") + " " + parameter.get("name")), operation.id());
                if ("path".equals(parameter.get("in"))) {
                    declared.add(String.valueOf(parameter.get("name")));
                    assertEquals(true, parameter.get("required"), operation.id());
                }
            }
            assertEquals(inPath, declared, operation.id());
        }
    }

    @Test
    void definitionsAndTheirUsesMatch() {
        Set<String> used = new TreeSet<>();
        references(description.document(), used);
        Set<String> defined = new TreeSet<>();
        JsonTree.object(description.document().get("components")).forEach((kind, parts) -> {
            if (!kind.equals("securitySchemes")) {
                JsonTree.object(parts).keySet().forEach(name -> defined.add("#/components/" + kind + "/" + name));
            }
        });
        // Events in a stream have a schema, but no response refers to it.
        defined.remove("#/components/schemas/Event");
        assertEquals(defined, used);
        Set<String> tags = new LinkedHashSet<>();
        for (Object tag : JsonTree.array(description.document().get("tags"))) {
            tags.add(String.valueOf(JsonTree.object(tag).get("name")));
        }
        Set<String> tagged = new TreeSet<>();
        for (Object item : JsonTree.object(description.document().get("paths")).values()) {
            for (Object operation : JsonTree.object(item).values()) {
                JsonTree.array(JsonTree.object(operation).get("tags")).forEach(tag -> tagged.add(String.valueOf(tag)));
            }
        }
        assertEquals(new TreeSet<>(tags), tagged);
    }

    private static void references(@Nullable Object part, Set<String> found) {
        if (part instanceof Map<?, ?> object) {
            if (object.get("$ref") instanceof String reference) {
                found.add(reference);
            }
            object.values().forEach(inside -> references(inside, found));
        } else if (part instanceof List<?> array) {
            array.forEach(inside -> references(inside, found));
        }
    }

    /** Only the source code shows which query parameters the server reads. */
    @Test
    void everyParameterThatIsReadIsDescribed() throws IOException {
        Pattern read = Pattern.compile(
                "(?:queryParams?\\(|(?:number|flag|requiredText|bytes)\\(\\s*(?:ctx|parameters),\\s*)\"([a-z_]+)\"");
        Set<String> inSource = new TreeSet<>();
        try (Stream<Path> files = Files.walk(Path.of("src/main/java/io/blockdb/server/http"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Matcher matcher = read.matcher(Files.readString(file));
                while (matcher.find()) {
                    inSource.add(matcher.group(1));
                }
            }
        }
        Set<String> described = new TreeSet<>();
        for (Description.Operation operation : description.operations().values()) {
            for (Map<String, @Nullable Object> parameter : operation.parameters()) {
                if ("query".equals(parameter.get("in"))) {
                    described.add(String.valueOf(parameter.get("name")));
                }
            }
        }
        assertEquals(inSource, described);
    }

    /** The names of problems are listed in the code and in the description. */
    @Test
    void everyProblemIsDescribed() {
        Map<String, @Nullable Object> problem =
                description.schemas().resolved(Map.of("$ref", "#/components/schemas/Problem/properties/error"));
        List<String> names = Stream.of(HttpProblem.Kind.values())
                .map(HttpProblem.Kind::error)
                .toList();
        assertEquals(names, problem.get("enum"));
    }
}
