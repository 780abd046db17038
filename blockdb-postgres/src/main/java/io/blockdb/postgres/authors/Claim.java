package io.blockdb.postgres.authors;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Whom one message of the application or the trigger names.
 *
 * @param user null if it has no such field, and empty if the field is null or empty. It is the real name, and no substitute
 * @param reference empty if it has none
 * @param kind what the user is
 * @param login the database login; empty unless the trigger has sent the message
 * @param fromTrigger whether the message has the prefix of the trigger
 */
public record Claim(@Nullable String user, String reference, Kind kind, String login, boolean fromTrigger) {

    /** Users of different kinds are different users, even with one name. */
    public enum Kind {
        /** A user of the application. */
        USER,
        /** The database login, because the application has set no user. */
        LOGIN,
        /** A user whose name cannot be read. No user of another message may get that user's changes. */
        UNREADABLE
    }

    /** How a record lists a user whose name cannot be read. */
    private static final String UNREADABLE = "#unreadable";

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    /** Of an object that is malformed or was cut, the fields before the damage count. */
    public static Claim of(String message, boolean fromTrigger) {
        String login = "";
        Kind kind = Kind.USER;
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
                        user = text;
                        // U+FFFD stands for bytes that are no UTF-8, so two names could become one.
                        boolean readable = scalar && (fromTrigger || text.indexOf(0xFFFD) < 0);
                        kind = readable || value == JsonToken.VALUE_NULL ? Kind.USER : Kind.UNREADABLE;
                    } else if (fromTrigger && field.equals("login")) {
                        login = text;
                    } else if (field.equals("reference")) {
                        reference = text;
                    }
                }
            } catch (IOException malformed) {
                kind = user == null || user.isEmpty() ? Kind.UNREADABLE : kind;
            }
        }
        if (kind == Kind.UNREADABLE) {
            return new Claim(UNREADABLE, reference, kind, login, fromTrigger);
        }
        return fromTrigger && (user == null || user.isEmpty())
                ? new Claim(login, reference, Kind.LOGIN, login, fromTrigger)
                : new Claim(user, reference, kind, login, fromTrigger);
    }

    /** The user, apart from the rest of the message. */
    Identity identity() {
        return user == null || user.isEmpty() ? Identity.UNKNOWN : new Identity(user, kind);
    }

    record Identity(String name, Kind kind) {
        static final Identity UNKNOWN = new Identity("", Kind.USER);
    }
}
