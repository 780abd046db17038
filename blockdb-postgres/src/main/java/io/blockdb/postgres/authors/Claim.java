package io.blockdb.postgres.authors;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The user attribution in one logical decoding message, emitted by the application or by the author trigger.
 *
 * @param user the user's name as given, without substitution of invalid characters. Null if the message has no
 *     {@code user} field, and empty if that field is null or empty
 * @param reference the message's {@code reference} field, or empty
 * @param kind whether {@code user} is an application user, a database login, or unreadable
 * @param login the database login; empty unless the trigger emitted the message
 * @param table the OID of the table whose trigger emitted the message, or 0
 * @param root the OID of that table's partition root, or 0
 */
public record Claim(@Nullable String user, String reference, Kind kind, String login, long table, long root) {

    /** The kind of user that a message names. Users of different kinds are distinct even if their names are equal. */
    public enum Kind {
        /** A user of the application. */
        USER,
        /** The database login, which stands in for the user when the application has not set {@code blockdb.user}. */
        LOGIN,
        /**
         * A user whose name cannot be parsed. Such a user counts separately, so that the changes are never attributed
         * to the user whom another message names.
         */
        UNREADABLE
    }

    /** The name under which a transaction record lists a user whose name cannot be parsed. */
    private static final String UNREADABLE = "#unreadable";

    private static final Pattern OF_TRIGGER =
            Pattern.compile("(?s)(\\d{1,10}),(\\d{1,10})? (?:(\\w{1,63})|\"((?:[^\"]|\"\"){1,63})\") (.*)");

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    /**
     * Parses an application's message, which should be a JSON object. If the object is malformed or truncated, the
     * fields before the error are still used.
     */
    public static Claim ofApplication(String message) {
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
                    // A value is known to be complete only once the next token parses: "O"Brien" must not name the user
                    // O.
                    next = parser.skipChildren().nextToken();
                    if (field.equals("user")) {
                        user = text;
                        // U+FFFD replaces invalid UTF-8, so two different names could decode to the same string.
                        boolean readable = scalar && text.indexOf(0xFFFD) < 0;
                        kind = readable || value == JsonToken.VALUE_NULL ? Kind.USER : Kind.UNREADABLE;

                    } else if (field.equals("reference")) {
                        reference = text;
                    }
                }
            } catch (IOException malformed) {
                kind = user == null || user.isEmpty() ? Kind.UNREADABLE : kind;
            }
        }
        return new Claim(kind == Kind.UNREADABLE ? UNREADABLE : user, reference, kind, "", 0, 0);
    }

    /**
     * Parses a message of the author trigger: {@code TABLE,ROOT LOGIN USER}, with two OIDs and the login as an SQL
     * identifier. A message of any other form is forged, and yields an unreadable user.
     */
    public static Claim ofTrigger(String message) {
        Matcher parts = OF_TRIGGER.matcher(message);
        if (!parts.matches()) {
            return new Claim(UNREADABLE, "", Kind.UNREADABLE, UNREADABLE, 0, 0);
        }
        long table = Long.parseLong(parts.group(1));
        long root = parts.group(2) == null ? 0 : Long.parseLong(parts.group(2));
        String login = parts.group(3) != null ? parts.group(3) : parts.group(4).replace("\"\"", "\"");
        String user = parts.group(5);
        return user.isEmpty()
                ? new Claim(login, "", Kind.LOGIN, login, table, root)
                : new Claim(user, "", Kind.USER, login, table, root);
    }

    public boolean hasUserOf(Claim other) {
        return identity().equals(other.identity());
    }

    public boolean fromTrigger() {
        return !login.isEmpty();
    }

    /**
     * Returns the name and kind that identify the claimed user, or {@code Identity.UNKNOWN} if the message names
     * nobody.
     */
    Identity identity() {
        return user == null || user.isEmpty() ? Identity.UNKNOWN : new Identity(user, kind);
    }

    record Identity(String name, Kind kind) {
        static final Identity UNKNOWN = new Identity("", Kind.USER);
    }
}
