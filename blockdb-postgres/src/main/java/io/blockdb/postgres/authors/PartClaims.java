package io.blockdb.postgres.authors;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.blockdb.base.TableName;
import io.blockdb.client.wire.JsonTree;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The messages of the part that is being built, and in a transaction of several or unknown users the rows of each.
 *
 * <p>A change belongs to the user who was named last before it. If the application seems to name its users late, the
 * change is listed under the next one too, because the log does not say which of them is meant.
 *
 * <p>Threading: one thread at a time.
 */
public final class PartClaims {

    /** A record may have only half the bytes of a batch. This factor keeps it below that. */
    private static final int WEIGHT_OF_BYTE = 3;

    private static final int WEIGHT_OF_OBJECTS = 64;

    private final TransactionAuthor author;
    private final boolean expectsTrigger;
    private final Set<String> messages = new LinkedHashSet<>();
    private final Map<Claim.Identity, Set<Row>> rowsByUser = new LinkedHashMap<>();
    private final Set<Row> awaitingName = new LinkedHashSet<>();
    private final Set<String> logins = new LinkedHashSet<>();
    private final Set<String> overruled = new LinkedHashSet<>();
    private Claim.Identity user = Claim.Identity.UNKNOWN;
    private String login = "";
    private String context = "";
    private int weight;

    private record Row(TableName table, String key) {}

    /** @param expectsTrigger whether each change should have a user, so that the record must list those without one */
    public PartClaims(TransactionAuthor author, boolean expectsTrigger) {
        this.author = author;
        this.expectsTrigger = expectsTrigger;
    }

    /** Lets the trigger's login, or the application's user, apply to the next changes. */
    public void name(Claim claim) {
        if (claim.fromTrigger()) {
            login = claim.login();
            keepLogin();
        } else if (claim.user() != null && !author.comesFromTrigger()) {
            user = claim.identity();
            awaitingName.forEach(row -> rowsOf(user).add(row));
            awaitingName.clear();
        }
    }

    /** @param ofTrigger the trigger's message for the next change; null if there is none */
    public void nameUserOfChange(@Nullable Claim ofTrigger) {
        if (author.comesFromTrigger()) {
            user = ofTrigger == null ? Claim.Identity.UNKNOWN : ofTrigger.identity();
        } else if (ofTrigger != null
                && author.overrules(ofTrigger)
                && !ofTrigger.identity().equals(user)) {
            String name = ofTrigger.identity().name();
            weight += overruled.add(name) ? weightOf(name) : 0;
        }
    }

    /** Leaves the logins so far out of this part. */
    public void forgetLogins() {
        logins.forEach(each -> weight -= weightOf(each));
        logins.clear();
    }

    private boolean listsUsers() {
        return author.hasSeveralUsers() || (expectsTrigger && author.hasUnknownUser());
    }

    private void keepLogin() {
        weight += logins.add(login) ? weightOf(login) : 0;
    }

    /** Keeps the JSON of a message. */
    public void keep(String message) {
        context = message;
        weight += messages.add(message) ? weightOf(message) : 0;
    }

    /** @param keyWeight at least twice the bytes of the key in JSON */
    public void changed(TableName table, String key, int keyWeight) {
        if (listsUsers()) {
            Row row = new Row(table, key);
            int more = keyWeight + WEIGHT_OF_BYTE * table.toString().getBytes(UTF_8).length;
            weight += rowsOf(user).add(row) ? more : 0;
            weight += author.mayNameUsersLate() && awaitingName.add(row) ? more : 0;
        }
    }

    private Set<Row> rowsOf(Claim.Identity who) {
        weight += rowsByUser.containsKey(who) ? 0 : weightOf(who.name());
        return rowsByUser.computeIfAbsent(who, unused -> new LinkedHashSet<>());
    }

    private static int weightOf(String text) {
        return WEIGHT_OF_OBJECTS + WEIGHT_OF_BYTE * text.getBytes(UTF_8).length;
    }

    /** What they take of the part. */
    public int weight() {
        return weight;
    }

    /**
     * Ends the part, and returns the JSON of its record's fields. The last message, user and login still hold in the
     * next one.
     */
    public Map<String, String> endPart() {
        awaitingName.forEach(row -> rowsOf(Claim.Identity.UNKNOWN).add(row));
        Map<String, String> fields = new HashMap<>();
        if (!context.isEmpty()) {
            fields.put("context", context);
        }
        if (messages.size() > 1) {
            fields.put("messages", "[" + String.join(",", messages) + "]");
        }
        if (listsUsers()) {
            StringJoiner users = new StringJoiner(",", "[", "]");
            rowsByUser.forEach((name, rows) ->
                    users.add(new String(JsonTree.write(json -> write(json, name, rows)), UTF_8)));
            fields.put("users", users.toString());
        }
        if (!overruled.isEmpty()) {
            fields.put("overruled_users", toJson(overruled));
        }
        overruled.clear();
        messages.clear();
        rowsByUser.clear();
        awaitingName.clear();
        weight = 0;
        if (!logins.isEmpty()) {
            fields.put("logins", toJson(logins));
            logins.clear();
            keepLogin();
        }
        return fields;
    }

    private static String toJson(Set<String> names) {
        return names.stream()
                .map(each -> new String(JsonStringEncoder.getInstance().quoteAsString(each)))
                .collect(Collectors.joining("\",\"", "[\"", "\"]"));
    }

    private static void write(JsonGenerator json, Claim.Identity who, Set<Row> rows) throws IOException {
        Map<TableName, Set<String>> tables = new LinkedHashMap<>();
        rows.forEach(row -> tables.computeIfAbsent(row.table(), unused -> new LinkedHashSet<>())
                .add(row.key()));
        json.writeStringField("user", who.name().isEmpty() ? null : who.name());
        if (who.kind() == Claim.Kind.LOGIN) {
            json.writeBooleanField("database_login", true);
        }
        json.writeObjectFieldStart("rows");
        for (Map.Entry<TableName, Set<String>> table : tables.entrySet()) {
            json.writeFieldName(table.getKey().toString());
            json.writeArray(
                    table.getValue().toArray(String[]::new), 0, table.getValue().size());
        }
        json.writeEndObject();
    }
}
