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
 * Collects the attribution fields of one transaction record: the logical decoding messages and database logins. Each
 * batch-sized part of a transaction has such a record. If the transaction has several users or an unknown one, the
 * record also lists each user's rows.
 *
 * <p>A change is listed under the user who was most recently named before it. If the application seems to name each
 * user after that user's changes, the change is also listed under the next user, because the WAL does not show which of
 * the two is meant.
 *
 * <p>Threading: not thread-safe.
 */
public final class PartClaims {

    /**
     * How many times each byte of a name or message counts towards the size limit of a transaction part. A single
     * record may have only half as many bytes as a batch, and this factor keeps the transaction record within that
     * limit.
     */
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

    /**
     * Creates the collector for one transaction.
     *
     * @param expectsTrigger whether the author trigger is in use. Every change should then have a user, so the
     *     transaction record lists the changes without one
     */
    public PartClaims(TransactionAuthor author, boolean expectsTrigger) {
        this.author = author;
        this.expectsTrigger = expectsTrigger;
    }

    /**
     * Processes a logical decoding message. A message of the author trigger sets the login of the following changes. A
     * message of the application sets their user.
     */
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

    /**
     * Applies the author trigger's message to the next change. If the application's messages give no author, the
     * trigger's user becomes the change's user. Otherwise, a {@code blockdb.user} that conflicts with the application's
     * user is listed as overruled.
     *
     * @param ofTrigger the trigger message that covers the next change, or null if there is none
     */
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

    /** Omits the logins collected so far from this part's transaction record. */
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

    /**
     * Adds an application message, as JSON, to the transaction record. The last one added becomes the field
     * {@code context}.
     */
    public void keep(String message) {
        context = message;
        weight += messages.add(message) ? weightOf(message) : 0;
    }

    /**
     * Lists a changed row under the current user, if the transaction record lists rows by user.
     *
     * @param keyWeight the key's share of the part's size limit: at least twice its length in bytes as JSON
     */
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

    /** Returns how much the collected fields count towards the part's size limit, in estimated bytes. */
    public int weight() {
        return weight;
    }

    /**
     * Ends the transaction part, and returns the attribution fields of its transaction record, as JSON by field name.
     * The last message, user and login carry over to the next part.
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
