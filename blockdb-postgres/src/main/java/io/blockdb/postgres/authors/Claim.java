package io.blockdb.postgres.authors;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Whom one message of the application names.
 *
 * @param user null if it has no such field, and empty if the field is null or empty. It need not be valid in an author
 * @param reference empty if it has none
 */
public record Claim(@Nullable String user, String reference) {

    /** Stands for a user whose name cannot be read. Nobody else may get that user's changes. No author can have this name. */
    private static final String UNREADABLE = "#unreadable";

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    /** Of an object that is malformed or was cut, the fields before the damage count. */
    public static Claim of(String message) {
        String user = null;
        String reference = "";
        if (message.stripLeading().startsWith("{")) {
            try (JsonParser parser = JSON.createParser(message)) {
                parser.nextToken();
                for (JsonToken next = parser.nextToken(); next == JsonToken.FIELD_NAME; ) {
                    String field = parser.currentName();
                    JsonToken value = parser.nextToken();
                    boolean scalar = value == JsonToken.VALUE_STRING || value.isNumeric();
                    String text = scalar ? parser.getText() : "";
                    // Only the next token shows that a value is whole: "O"Brien" does not name O.
                    next = parser.skipChildren().nextToken();
                    if (field.equals("user")) {
                        user = scalar || value == JsonToken.VALUE_NULL ? text : UNREADABLE;
                    } else if (field.equals("reference")) {
                        reference = text;
                    }
                }
            } catch (IOException malformed) {
                return new Claim(user == null || user.isEmpty() ? UNREADABLE : user, reference);
            }
        }
        return new Claim(user, reference);
    }
}
