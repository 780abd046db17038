package io.blockdb.cli.definitions;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.imports.rows.DefinitionsInput;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.text.Encoding;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes and parses the definitions section at the start of a file from {@code export --definitions}. The section has
 * one JSON object per line. An admin may edit the file, so the parser rejects unknown fields and contradictory
 * definitions.
 *
 * <p>Threading: not thread-safe.
 */
public final class DefinitionLines {
    private static final long VERSION = 1;
    private static final String KIND = "definition";

    private final Map<TableName, Definitions.Table> tables = new LinkedHashMap<>();
    private final List<Operation.PlaceHold> holds = new ArrayList<>();
    private final List<Operation.CreateIndex> indexes = new ArrayList<>();
    private final List<Definitions.Granted> grants = new ArrayList<>();
    private final List<Checkpoint> checkpoints = new ArrayList<>();
    private final Set<String> defined = new HashSet<>();
    private boolean implicitTables = true;
    private long time;

    /** The JSON fields of the current line that have not been consumed yet. */
    private Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    DefinitionLines() {}

    /**
     * Writes the definitions section: a header with the format version and the export time, the checkpoints, and one
     * line per definition.
     */
    public static void write(Definitions.Source source, Definitions definitions, OutputStream out) throws IOException {
        out.write(JsonTree.write(json -> {
            json.writeNumberField(DefinitionsInput.FIRST_FIELD, VERSION);
            json.writeNumberField("time", source.time());
        }));
        out.write('\n');
        for (Checkpoint checkpoint : source.checkpoints()) {
            write(out, "checkpoint", json -> json.writeStringField("note", checkpoint.note()));
        }
        for (Definitions.Table table : definitions.tables()) {
            write(out, "table", json -> write(json, table));
        }
        for (Operation.PlaceHold hold : definitions.holds()) {
            write(out, "hold", json -> {
                json.writeStringField("name", hold.name());
                json.writeStringField("table", hold.table().toString());
                json.writeStringField("prefix_base64", Base64.getEncoder().encodeToString(hold.prefix()));
                json.writeStringField("reason", hold.reason());
            });
        }
        for (Operation.CreateIndex index : definitions.indexes()) {
            write(out, "index", json -> {
                json.writeStringField("name", index.name());
                json.writeStringField("table", index.table().toString());
                json.writeStringField("fields", index.fields());
                json.writeBooleanField("unique", index.unique());
            });
        }
        for (Definitions.Granted granted : definitions.grants()) {
            write(out, "grant", json -> write(json, granted));
        }
        if (!definitions.implicitTables()) {
            write(out, "implicit", json -> json.writeBooleanField("allowed", false));
        }
    }

    private static void write(OutputStream out, String kind, JsonTree.Content content) throws IOException {
        out.write(JsonTree.write(json -> {
            json.writeStringField(KIND, kind);
            content.to(json);
        }));
        out.write('\n');
    }

    private static void write(JsonGenerator json, Definitions.Table table) throws IOException {
        json.writeStringField("table", table.name().toString());
        json.writeStringField("policy", table.info().policy().toString());
        json.writeBooleanField("erasable", table.info().erasable());
        json.writeBooleanField("created", table.info().declared());
        json.writeStringField("keep", RetentionRule.text(table.retention().keep()));
        json.writeStringField(
                "erase_after", RetentionRule.text(table.retention().eraseAfter()));
        json.writeBooleanField("proved", table.proved());
        json.writeStringField("require", table.rule());
    }

    private static void write(JsonGenerator json, Definitions.Granted granted) throws IOException {
        json.writeStringField("principal", granted.name());
        json.writeStringField("role", granted.grant().role().toString());
        TableName table = granted.grant().table();
        if (table != null) {
            json.writeStringField("table", table.toString());
        }
        Identity identity = granted.identity();
        Group group = granted.group();
        if (identity != null) {
            json.writeStringField("issuer", identity.issuer());
            json.writeStringField("subject", identity.subject());
        } else if (group != null) {
            json.writeStringField("issuer", group.issuer());
            json.writeStringField("claim", group.claim());
            json.writeStringField("group", group.value());
        }
    }

    /** Parses the file's header line, which has the format version and the export time. */
    void begin(String line) {
        if (!DefinitionsInput.isFirstLine(line)) {
            throw new UsageException("this file has no definitions: write it with 'export --definitions'");
        }
        parse(line);
        long version = take(DefinitionsInput.FIRST_FIELD, Long.class);
        if (version != VERSION) {
            throw new UsageException(
                    "expected version " + VERSION + " of the format, found " + version + ": upgrade blockdb-cli");
        }
        time = take("time", Long.class);
        requireAllRead();
    }

    /**
     * Parses one line after the header.
     *
     * @return the table that the line defines, or null if it defines something else
     * @throws UsageException or {@link IllegalArgumentException} if the line is not valid
     */
    Definitions.@Nullable Table add(String line) {
        parse(line);
        String kind = text(KIND);
        Definitions.Table table = null;
        switch (kind) {
            case "checkpoint" -> checkpoints.add(checkpoint());
            case "table" -> {
                table = table();
                tables.put(table.name(), table);
            }
            case "hold" -> holds.add(hold());
            case "index" -> indexes.add(index());
            case "grant" -> grants.add(grant());
            case "implicit" -> implicitTables = flag("allowed");
            default -> throw new UsageException("unknown definition '" + kind + "'");
        }
        requireAllRead();
        return table;
    }

    Definitions definitions() {
        return new Definitions(List.copyOf(tables.values()), holds, indexes, grants, implicitTables);
    }

    Definitions.Source source() {
        if (checkpoints.isEmpty()) {
            throw new UsageException("the definitions lack the checkpoint of the exported database");
        }
        return new Definitions.Source(time, checkpoints);
    }

    /**
     * Returns the definition of a table that a legal hold, an index or a record refers to. Throws if no earlier line
     * has defined that table.
     */
    Definitions.Table defined(TableName name) {
        Definitions.Table table = tables.get(name);
        if (table == null) {
            throw new UsageException("no earlier line defines table '" + name + "'");
        }
        return table;
    }

    private Checkpoint checkpoint() {
        try {
            Checkpoint checkpoint = Checkpoint.parse(text("note"));
            requireFirstDefinition(
                    "the checkpoint of ledger " + checkpoint.origin().ledgerId());
            return checkpoint;
        } catch (MalformedException e) {
            throw new UsageException("note: " + e.getMessage());
        }
    }

    private Definitions.Table table() {
        TableName name = TableNames.parseWritable(text("table"));
        requireFirstDefinition("table '" + name + "'");
        TableInfo info = new TableInfo(name, TablePolicy.parse(text("policy")), flag("erasable"), flag("created"));
        RetentionRule retention =
                new RetentionRule(RetentionRule.period(text("keep")), RetentionRule.period(text("erase_after")));
        if (!info.erasable() && !retention.eraseAfter().isZero()) {
            throw new UsageException("table '" + name + "' has erase_after, but is not erasable");
        }
        if (info.policy() != TablePolicy.WRITE_ONCE && (!info.declared() || name.equals(TableName.DEFAULT))) {
            throw new UsageException("table '" + name + "' must be write-once");
        }
        if (info.erasable() && !info.declared()) {
            throw new UsageException("table '" + name + "' is erasable, but not created");
        }
        return new Definitions.Table(
                info, retention, flag("proved"), new Operation.SetRule(name, text("require")).condition());
    }

    private Operation.PlaceHold hold() {
        String name = text("name");
        requireFirstDefinition("hold '" + name + "'");
        return new Operation.PlaceHold(
                name, definedTable(), Encoding.BASE64.decode("prefix_base64", text("prefix_base64")), text("reason"));
    }

    private Operation.CreateIndex index() {
        Operation.CreateIndex index =
                new Operation.CreateIndex(definedTable(), text("name"), text("fields"), flag("unique"));
        requireFirstDefinition("index '" + index.name() + "' of table '" + index.table() + "'");
        return index;
    }

    private Definitions.Granted grant() {
        String name = text("principal");
        Grant grant = new Grant(
                Role.parse(text("role")), fields.containsKey("table") ? TableNames.parse(text("table")) : null);
        if (fields.containsKey("subject")) {
            return new Definitions.Granted(name, new Identity(text("issuer"), text("subject"), name), null, grant);
        }
        Group group = fields.containsKey("group") ? new Group(text("issuer"), text("claim"), text("group")) : null;
        return new Definitions.Granted(name, null, group, grant);
    }

    private TableName definedTable() {
        return defined(TableNames.parse(text("table"))).name();
    }

    private void requireFirstDefinition(String what) {
        if (!defined.add(what)) {
            throw new UsageException("an earlier line defines " + what + " too");
        }
    }

    private void parse(String line) {
        try {
            fields = new LinkedHashMap<>(JsonTree.parse(line.getBytes(UTF_8)));
        } catch (IOException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    private String text(String name) {
        return take(name, String.class);
    }

    private boolean flag(String name) {
        return take(name, Boolean.class);
    }

    private <T> T take(String name, Class<T> type) {
        Object value = fields.remove(name);
        if (!type.isInstance(value)) {
            String expected =
                    type == String.class ? "a string" : type == Long.class ? "a whole number" : "true or false";
            throw new UsageException(name + (value == null ? " is missing" : " must be " + expected));
        }
        return type.cast(value);
    }

    private void requireAllRead() {
        if (!fields.isEmpty()) {
            throw new UsageException(
                    "unknown field '" + fields.keySet().iterator().next() + "'");
        }
    }
}
