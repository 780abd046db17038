package io.blockdb.server.http.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.base.Author;
import io.blockdb.server.net.InputSanitizer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A parsed request body that is a flat JSON object of strings, integers, booleans and lists of strings. Most routes
 * take this form; put and batch use {@link WriteRequest}.
 *
 * <p>Threading: not thread-safe.
 */
public final class JsonBody {
    private final Map<String, Object> fields = new HashMap<>();

    private JsonBody() {}

    /**
     * Parses a request body. An empty body counts as an empty object.
     *
     * @param known the field names that are allowed
     * @throws HttpProblem if the body is not a flat JSON object, or has an unknown field
     */
    public static JsonBody of(byte[] body, String... known) {
        JsonBody result = new JsonBody();
        if (body.length > 0) {
            WriteRequest.checkUtf8(body);
            result.read(body, List.of(known));
        }
        return result;
    }

    private void read(byte[] body, List<String> known) {
        try (JsonParser json = Json.parser(body)) {
            if (json.nextToken() != JsonToken.START_OBJECT) {
                throw HttpProblem.invalid("the body must be a JSON object");
            }
            while (json.nextToken() != JsonToken.END_OBJECT) {
                String name = json.currentName();
                if (!known.contains(name)) {
                    throw HttpProblem.invalid("unknown field '" + InputSanitizer.text(name) + "': "
                            + (known.isEmpty()
                                    ? "this path has none"
                                    : "the known fields are " + String.join(", ", known)));
                }
                Object value = switch (json.nextToken()) {
                    case VALUE_STRING -> json.getText();
                    case VALUE_NUMBER_INT -> number(json, name);
                    case VALUE_TRUE -> true;
                    case VALUE_FALSE -> false;
                    case VALUE_NULL -> null;
                    case START_ARRAY -> list(json, name);
                    default ->
                        throw HttpProblem.invalid(
                                name + " must be a string, a whole number, a boolean or a list of strings");
                };
                if (value != null) {
                    fields.put(name, value);
                } else if (name.equals("on_behalf_of")) {
                    // Do not treat null as absent. A client that sends null by mistake must not get a write without an
                    // end user.
                    throw HttpProblem.invalid("on_behalf_of must be a string");
                }
            }
            if (json.nextToken() != null) {
                throw HttpProblem.invalid("the body continues after its JSON object");
            }
        } catch (IOException e) {
            throw notJson(e);
        }
    }

    /**
     * Parses a request body that is a JSON array of strings.
     *
     * @param countMax the maximum number of strings
     */
    public static List<String> listOf(byte[] body, int countMax) {
        WriteRequest.checkUtf8(body);
        try (JsonParser json = Json.parser(body)) {
            if (json.nextToken() != JsonToken.START_ARRAY) {
                throw HttpProblem.invalid("the body must be a JSON array of strings, such as [\"key1\", \"key2\"]");
            }
            List<String> texts = list(json, "the body");
            if (json.nextToken() != null) {
                throw HttpProblem.invalid("the body continues after its JSON array");
            }
            if (texts.size() > countMax) {
                throw new HttpProblem(
                        HttpProblem.Kind.TOO_LARGE,
                        "the body has " + texts.size() + " strings: the maximum is " + countMax);
            }
            return texts;
        } catch (IOException e) {
            throw notJson(e);
        }
    }

    private static HttpProblem notJson(IOException e) {
        return HttpProblem.invalid("the body is not JSON: "
                + (e instanceof JsonProcessingException syntax
                        ? Json.syntaxErrorMessage(syntax)
                        : InputSanitizer.text(String.valueOf(e.getMessage()))));
    }

    private static Long number(JsonParser json, String name) throws IOException {
        if (json.getNumberType() == JsonParser.NumberType.BIG_INTEGER) {
            throw HttpProblem.invalid(name + " is too large");
        }
        return json.getLongValue();
    }

    private static List<String> list(JsonParser json, String name) throws IOException {
        List<String> texts = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            if (json.currentToken() != JsonToken.VALUE_STRING) {
                throw HttpProblem.invalid(name + " must be a list of strings");
            }
            texts.add(json.getText());
        }
        return texts;
    }

    /** Returns a field that is a list of strings; empty if the field is missing. */
    public List<String> texts(String name) {
        Object value = fields.get(name);
        if (value == null) {
            return List.of();
        }
        if (!(value instanceof List<?> list)) {
            throw HttpProblem.invalid(name + " must be a list of strings");
        }
        return list.stream().map(String.class::cast).toList();
    }

    /** Returns a string field; null if the field is missing. */
    public @Nullable String text(String name) {
        Object value = fields.get(name);
        if (value != null && !(value instanceof String)) {
            throw HttpProblem.invalid(name + " must be a string");
        }
        return (String) value;
    }

    /**
     * Returns the end user and the reference to record with a write, from the fields {@code on_behalf_of} and
     * {@code reference}.
     */
    public Author onBehalfOf() {
        return NameValidator.onBehalfOf(text("on_behalf_of"), text("reference"));
    }

    /** Returns a string field, and rejects the request if the field is missing. */
    public String requiredText(String name) {
        String text = text(name);
        if (text == null) {
            throw HttpProblem.invalid("the field '" + name + "' is missing");
        }
        return text;
    }

    /** Returns whether a field is present and not null. */
    public boolean has(String name) {
        return fields.get(name) != null;
    }

    /** Returns a boolean field, or {@code byDefault} if the field is missing. */
    public boolean flag(String name, boolean byDefault) {
        Object value = fields.get(name);
        if (value != null && !(value instanceof Boolean)) {
            throw HttpProblem.invalid(name + " must be true or false");
        }
        return value == null ? byDefault : (Boolean) value;
    }

    /** Returns a non-negative integer field, or {@code byDefault} if the field is missing. */
    public long number(String name, long byDefault) {
        Object value = fields.get(name);
        if (value != null && (!(value instanceof Long number) || number < 0)) {
            throw HttpProblem.invalid(name + " must be a whole number, 0 or more");
        }
        return value == null ? byDefault : (Long) value;
    }
}
