package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.base.Spelling;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.InputSanitizer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a request has only the query parameters that the OpenAPI description lists for its route. A misspelt
 * parameter would otherwise be ignored, and the request would silently mean something else.
 *
 * <p>Threading: immutable, and so thread-safe.
 */
public final class QueryParameters {
    private static final String REFERENCE = "#/components/parameters/";

    /**
     * The names of each route's query parameters, keyed by lower-case method and path, such as
     * {@code get /api/v1/scan}.
     */
    private final Map<String, Set<String>> byRoute = new HashMap<>();

    /** The shared parameter definitions in the description's {@code components/parameters}, by name. */
    private final Map<String, Parameter> shared = new HashMap<>();

    /**
     * An OpenAPI parameter object.
     *
     * @param place its field {@code in}, such as {@code query} or {@code path}
     * @param reference its {@code $ref} to a shared definition; null if the parameter is defined inline
     */
    private record Parameter(
            @Nullable String name,
            @Nullable String place,
            @Nullable String reference) {}

    /** Reads the parameters from an OpenAPI description. */
    public QueryParameters(byte[] description) throws IOException {
        Map<String, List<Parameter>> listed = new HashMap<>();
        try (JsonParser json = new JsonFactory().createParser(description)) {
            json.nextToken();
            fields(json, top -> {
                switch (top) {
                    case "paths" ->
                        fields(
                                json,
                                path -> fields(
                                        json,
                                        method -> fields(json, field -> {
                                            if (field.equals("parameters")) {
                                                listed.put(method + " " + path, parameters(json));
                                            }
                                        })));
                    case "components" ->
                        fields(json, kind -> {
                            if (kind.equals("parameters")) {
                                fields(json, name -> shared.put(name, parameter(json)));
                            }
                        });
                    default -> {
                        // Other fields do not describe parameters.
                    }
                }
            });
        }
        listed.forEach((route, parameters) -> byRoute.put(route, ofQuery(parameters)));
    }

    /** A callback that reads the value of one JSON field. The value is skipped if the callback does not consume it. */
    private interface Field {
        void read(String name) throws IOException;
    }

    /** Calls {@code field} for each field of a JSON object. The parser must be at the object's start token. */
    private static void fields(JsonParser json, Field field) throws IOException {
        while (json.nextToken() != JsonToken.END_OBJECT) {
            String name = json.currentName();
            JsonToken value = json.nextToken();
            field.read(name);
            if (json.currentToken() == value) {
                json.skipChildren();
            }
        }
    }

    private static List<Parameter> parameters(JsonParser json) throws IOException {
        List<Parameter> parameters = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            parameters.add(parameter(json));
        }
        return parameters;
    }

    private static Parameter parameter(JsonParser json) throws IOException {
        Map<String, String> strings = new HashMap<>();
        fields(json, name -> {
            if (json.currentToken() == JsonToken.VALUE_STRING) {
                strings.put(name, json.getText());
            }
        });
        return new Parameter(strings.get("name"), strings.get("in"), strings.get("$ref"));
    }

    private Set<String> ofQuery(List<Parameter> parameters) {
        Set<String> names = new TreeSet<>();
        for (Parameter listedParameter : parameters) {
            String reference = listedParameter.reference();
            Parameter parameter =
                    reference == null ? listedParameter : shared.get(reference.substring(REFERENCE.length()));
            if (parameter != null && parameter.name() != null && "query".equals(parameter.place())) {
                names.add(parameter.name());
            }
        }
        return names;
    }

    /**
     * Rejects a query string with an unknown or repeated parameter. Only {@code tables} may be repeated.
     *
     * <p>Names that begin with an underscore are not checked, because clients add such parameters to bypass caches. The
     * single sign-on redirect to the console is not checked at all, because the identity provider chooses its
     * parameters.
     *
     * @param route the path template of the matched route
     * @throws HttpProblem if the query is rejected
     */
    void check(String method, String route, Map<String, List<String>> query) {
        if (query.isEmpty() || (route.equals("/console") && query.containsKey("state"))) {
            return;
        }
        String lowerCaseMethod = method.equals("HEAD") ? "get" : method.toLowerCase(Locale.ROOT);
        Set<String> known = byRoute.getOrDefault(
                lowerCaseMethod + " " + route.replace('<', '{').replace('>', '}'), Set.of());
        query.forEach((name, values) -> {
            if (name.startsWith("_") || (name.isEmpty() && values.stream().allMatch(String::isEmpty))) {
                return;
            }
            if (!known.contains(name)) {
                throw HttpProblem.invalid(unknown(name, known));
            }
            if (values.size() > 1 && !name.equals("tables")) {
                throw HttpProblem.invalid("the query has " + name + " " + values.size() + " times: give it once");
            }
        });
    }

    private static String unknown(String name, Set<String> known) {
        String nearest = Spelling.nearest(name, known);
        return "unknown query parameter '" + InputSanitizer.text(name) + "'"
                + (nearest == null ? "." : ": did you mean '" + nearest + "'?")
                + (known.isEmpty() ? " This path has none." : " Known here: " + String.join(", ", known));
    }
}
