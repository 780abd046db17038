package io.blockdb.postgres.authors;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Whom one message of the application or the trigger names.
 *
 * @param user null if it has no such field, and empty if the field is null or empty. It is the real name, and no
 *     substitute
 * @param reference empty if it has none
 * @param kind what the user is
 * @param login the database login; empty unless the trigger has sent the message
 * @param table the id of the table whose trigger has sent it, or 0
 * @param root the id of the top of that table's partitions, or 0
 */
public record Claim(@Nullable String user, String reference, Kind kind, String login, long table, long root) {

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

    private static final Pattern OF_TRIGGER =
            Pattern.compile("(?s)(\\d{1,10}),(\\d{1,10})? (?:(\\w{1,63})|\"((?:[^\"]|\"\"){1,63})\") (.*)");

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    /** Of an object that is malformed or was cut, the fields before the damage count. */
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
                    // Only the next token shows that a value is whole: "O"Brien" does not name O.
                    next = parser.skipChildren().nextToken();
                    if (field.equals("user")) {
                        user = text;
                        // U+FFFD stands for bytes that are no UTF-8, so two names could become one.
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
     * The message is {@code TABLE,ROOT LOGIN USER}, with the login as an identifier of SQL. Only a false one has
     * another form.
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

    /** The user, apart from the rest of the message. */
    Identity identity() {
        return user == null || user.isEmpty() ? Identity.UNKNOWN : new Identity(user, kind);
    }

    record Identity(String name, Kind kind) {
        static final Identity UNKNOWN = new Identity("", Kind.USER);
    }
}
