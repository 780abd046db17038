package io.blockdb.postgres.rows;

import io.blockdb.client.rows.JsonText;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceDefinition;
import java.math.BigDecimal;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Provides, for each PostgreSQL type, a function that converts a value's text format to the JSON that {@code to_jsonb}
 * gives.
 */
public final class TypeConverters {

    private static final Pattern NUMBER = Pattern.compile("-?(?:0|[1-9]\\d*+)(?:\\.\\d++)?(?:e[+-]\\d{1,3})?");
    private static final Pattern MONEY = Pattern.compile("-?\\$[\\d,]+\\.\\d\\d");

    private final Source source;
    private final Map<Long, UnaryOperator<String>> known = new HashMap<>();

    /**
     * For each user-defined type that pgoutput has described, the name of its built-in base type, or an empty string.
     * Values are converted as that base type if the user-defined type has been dropped since.
     */
    private final Map<Long, String> announced = new HashMap<>();

    private boolean compositesAsText;
    private boolean sawUnknownLabel;

    public TypeConverters(Source source) {
        this.source = source;
    }

    public void announce(LogMessage.Type type) {
        announced.put(type.oid(), type.builtIn());
    }

    /**
     * Discards the cached converters of user-defined types, so that new ones use the current attributes and enum
     * labels.
     *
     * @param asText whether composite values stay strings, because they may have other attributes than their type has
     *     now
     */
    public void forgetUserTypes(boolean asText) {
        known.keySet().removeIf(type -> type >= SourceDefinition.FIRST_USER_TYPE);
        compositesAsText = asText;
    }

    /** Returns whether converting {@code text} encounters an enum label that its type does not have. */
    boolean hasUnknownLabel(UnaryOperator<String> converter, String text) {
        sawUnknownLabel = false;
        String unused = converter.apply(text);
        return sawUnknownLabel;
    }

    /**
     * Returns the converter for the type with this OID. The converter returns valid JSON for any input, because a value
     * in the WAL may predate the type's current definition.
     */
    UnaryOperator<String> of(long type) throws SQLException {
        UnaryOperator<String> converter = known.get(type);
        if (converter == null) {
            converter = lookUp(type);
            known.put(type, converter);
        }
        return converter;
    }

    private UnaryOperator<String> lookUp(long oid) throws SQLException {
        List<List<String>> found = source.sql().run("""
                SELECT CASE WHEN typtype = 'd' THEN 'domain' WHEN typtype = 'c' THEN 'composite' WHEN typtype = 'e' THEN 'enum'
                            WHEN typoutput = 'array_out'::regproc THEN 'array'
                            WHEN typnamespace = 'pg_catalog'::regnamespace THEN typname END,
                       greatest(typbasetype, typrelid, typelem), typdelim
                FROM pg_type WHERE oid = ?::oid""", oid);
        if (found.isEmpty()) {
            String base = source.sql()
                    .value(
                            "SELECT oid FROM pg_type WHERE typname = ? AND typnamespace = 'pg_catalog'::regnamespace",
                            announced.getOrDefault(oid, ""));
            return base.isEmpty() ? JsonText::quote : of(Long.parseLong(base));
        }
        List<String> type = found.get(0);
        long inner = Long.parseLong(type.get(1));
        return switch (type.get(0)) {
            case "domain" -> of(inner);
            case "composite" -> compositesAsText ? JsonText::quote : composite(inner);
            case "enum" -> label(oid);
            case "array" -> array(of(inner), type.get(2).charAt(0));
            case "int2vector", "oidvector" -> {
                UnaryOperator<String> array = array(of(inner), ' ');
                yield text -> array.apply('{' + text + '}');
            }
            case "int2", "int4", "int8", "numeric", "float4", "float8" -> TypeConverters::number;
            case "bool" -> text -> text.equals("t") ? "true" : text.equals("f") ? "false" : JsonText.quote(text);
            case "timestamp", "timestamptz" ->
                text -> JsonText.quote(
                        text.replace(' ', 'T').replace("TBC", " BC").replace("+00", "+00:00"));
            case "json", "jsonb" -> JsonText::normalize;
            case "money" -> this::money;
            default -> JsonText::quote;
        };
    }

    private UnaryOperator<String> label(long type) throws SQLException {
        Set<String> labels = source.sql().run("SELECT enumlabel FROM pg_enum WHERE enumtypid = ?::oid", type).stream()
                .map(row -> row.get(0))
                .collect(Collectors.toSet());
        return text -> {
            sawUnknownLabel |= !labels.contains(text);
            return JsonText.quote(text);
        };
    }

    private static String number(String text) {
        if (!NUMBER.matcher(text).matches()) {
            return JsonText.quote(text);
        }
        return text.indexOf('e') >= 0 || text.equals("-0") ? new BigDecimal(text).toPlainString() : text;
    }

    private String money(String text) {
        return MONEY.matcher(text).matches()
                ? new BigDecimal(text.replaceAll("[$,.]", ""))
                        .movePointLeft(source.moneyScale())
                        .toPlainString()
                : JsonText.quote(text);
    }

    private static UnaryOperator<String> array(UnaryOperator<String> element, char delimiter) {
        return text -> {
            if (!text.endsWith("}")) {
                return JsonText.quote(text);
            }
            StringBuilder json = new StringBuilder();
            // Skip array bounds such as [0:1]=, which may precede the opening brace.
            for (int at = Math.max(0, text.indexOf('{')); at < text.length(); ) {
                char next = text.charAt(at);
                if (next == '{' || next == '}' || next == delimiter) {
                    json.append(next == '{' ? '[' : next == '}' ? ']' : ',');
                    at++;
                } else {
                    StringBuilder item = new StringBuilder();
                    at = readItem(text, at, delimiter, '}', item);
                    json.append(next != '"' && "NULL".contentEquals(item) ? "null" : element.apply(item.toString()));
                }
            }
            return json.toString();
        };
    }

    private UnaryOperator<String> composite(long relation) throws SQLException {
        Map<String, UnaryOperator<String>> attributes = new LinkedHashMap<>();
        for (List<String> row : source.sql().run("""
                SELECT attname, atttypid FROM pg_attribute
                WHERE attrelid = ?::oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum""", relation)) {
            attributes.put(row.get(0), of(Long.parseLong(row.get(1))));
        }
        return text -> {
            Map<String, String> fields = new LinkedHashMap<>();
            int at = attributes.isEmpty() ? 2 : 1;
            for (Map.Entry<String, UnaryOperator<String>> attribute : attributes.entrySet()) {
                StringBuilder item = new StringBuilder();
                int end = readItem(text, at, ',', ')', item);
                fields.put(
                        attribute.getKey(),
                        end == at ? "null" : attribute.getValue().apply(item.toString()));
                at = end + 1;
            }
            return at == text.length() ? JsonText.normalize(JsonText.object(fields)) : JsonText.quote(text);
        };
    }

    /**
     * Appends one array element or composite attribute to {@code item}, without its quoting, and returns the index
     * after it.
     */
    private static int readItem(String text, int from, char delimiter, char closer, StringBuilder item) {
        boolean quoted = false;
        int at = from;
        for (; at < text.length(); at++) {
            char next = text.charAt(at);
            if (quoted && at + 1 < text.length() && (next == '\\' || text.startsWith("\"\"", at))) {
                item.append(text.charAt(++at));
            } else if (next == '"') {
                quoted = !quoted;
            } else if (!quoted && (next == delimiter || next == closer)) {
                break;
            } else {
                item.append(next);
            }
        }
        return at;
    }
}
