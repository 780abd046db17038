package io.blockdb.testing.lies;

import io.blockdb.testing.lies.Lie.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * A change of a body. It names its place by a path, so it also applies to the body of a repeated call, which has other
 * ids and hashes.
 *
 * @param kind a field or a row
 * @param name says what it changes
 * @param change leaves a body alone that lacks the place
 */
public record BodyEdit(Kind kind, String name, UnaryOperator<String> change) {
    /** A field is swapped with this many different values. */
    private static final int SWAPS = 3;

    private static final long YEAR_MICROS = 365 * 86_400_000_000L;

    /** All edits of a body. Swapped values and added rows come from the others. */
    public static List<BodyEdit> of(String body, List<String> others) {
        Map<String, List<JsonText>> pool = others.stream()
                .distinct()
                .flatMap(other -> JsonText.of(other).all())
                .collect(Collectors.groupingBy(JsonText::role));
        List<BodyEdit> edits = new ArrayList<>();
        JsonText.of(body).all().forEach(value -> {
            List<JsonText> alike = pool.getOrDefault(value.role(), List.of());
            ofValue(value, alike, edits);
            if (value.isArray()) {
                ofRows(value, alike, edits);
            } else {
                ofMembers(value, edits);
            }
        });
        return edits;
    }

    private static void ofValue(JsonText value, List<JsonText> alike, List<BodyEdit> edits) {
        String text = value.text();
        if (text.matches("-?\\d{1,18}")) {
            for (int step : new int[] {-1, 1}) {
                edits.add(replace(value, "changed by " + step, now -> Long.toString(Long.parseLong(now) + step)));
            }
            edits.add(replace(value, "zero", now -> "0"));
            if (text.matches("\\d{16}")) {
                edits.add(replace(value, "a year later", now -> Long.toString(Long.parseLong(now) + YEAR_MICROS)));
            }
        } else if (text.equals("true") || text.equals("false")) {
            edits.add(replace(value, "negated", now -> Boolean.toString(!Boolean.parseBoolean(now))));
        } else if (value.isArray() || value.isObject()) {
            edits.add(replace(value, "emptied", now -> value.isArray() ? "[]" : "{}"));
        } else if (text.length() > 2 && !text.equals("null")) {
            edits.add(replace(value, "emptied", now -> "\"\""));
            edits.add(replace(value, "with another character", BodyEdit::withAnotherCharacter));
        }
        if (!text.equals("null")) {
            edits.add(replace(value, "nulled", now -> "null"));
        }
        List<String> swaps = different(alike, text);
        for (int i = 0; i < swaps.size() && !value.path().isEmpty(); i++) {
            String other = swaps.get(i);
            edits.add(replace(value, "swapped with other " + i, now -> other));
        }
    }

    private static List<String> different(List<JsonText> values, String text) {
        return values.stream()
                .map(JsonText::text)
                .filter(other -> !other.equals(text))
                .distinct()
                .limit(SWAPS)
                .toList();
    }

    /** A digit is valid in text, in hex and in base64. */
    private static String withAnotherCharacter(String text) {
        int at = (text.length() - 1) / 2;
        return text.substring(0, at) + (text.charAt(at) == '1' ? '2' : '1') + text.substring(at + 1);
    }

    private static void ofMembers(JsonText object, List<BodyEdit> edits) {
        List<JsonText> members = object.children();
        for (int i = 0; i < members.size(); i++) {
            JsonText member = members.get(i);
            edits.add(edit(
                    Kind.FIELD,
                    object,
                    member.name() + " dropped",
                    now -> now.withChildren(
                            all -> all.removeIf(each -> each.name().equals(member.name())))));
            if (i > 0) {
                // Some fields are only valid together, such as a value and its salt.
                UnaryOperator<String> one = replace(members.get(i - 1), "", now -> "null").change;
                UnaryOperator<String> other = replace(member, "", now -> "null").change;
                edits.add(new BodyEdit(
                        Kind.FIELD,
                        members.get(i - 1).path() + " and " + member.name() + " nulled",
                        body -> other.apply(one.apply(body))));
            }
        }
    }

    private static void ofRows(JsonText array, List<JsonText> alike, List<BodyEdit> edits) {
        for (int row = 0; row < array.children().size(); row++) {
            int i = row;
            edits.add(rows(array, i, "row " + i + " dropped", all -> all.remove(i)));
            edits.add(rows(array, i, "row " + i + " doubled", all -> all.add(i, all.get(i))));
            if (i > 0) {
                edits.add(rows(array, i, "row " + i + " moved up", all -> Collections.swap(all, i - 1, i)));
            }
        }
        List<String> own = array.children().stream().map(JsonText::text).toList();
        List<JsonText> foreign = alike.stream()
                .flatMap(other -> other.children().stream())
                .filter(row -> !own.contains(row.text()))
                .limit(SWAPS)
                .toList();
        for (int i = 0; i < foreign.size(); i++) {
            JsonText row = foreign.get(i);
            edits.add(rows(array, -1, "begins with other row " + i, all -> all.add(0, row)));
            edits.add(rows(array, -1, "ends with other row " + i, all -> all.add(row)));
        }
    }

    /** @param needed the last row that the change needs */
    private static BodyEdit rows(JsonText array, int needed, String name, Consumer<List<JsonText>> change) {
        return edit(
                Kind.ROW,
                array,
                name,
                now -> now.children().size() > needed ? now.withChildren(change) : now.document());
    }

    private static BodyEdit replace(JsonText value, String name, UnaryOperator<String> other) {
        return edit(Kind.FIELD, value, name, now -> now.replacedBy(other.apply(now.text())));
    }

    private static BodyEdit edit(Kind kind, JsonText place, String name, Function<JsonText, String> change) {
        return new BodyEdit(kind, (place.path() + " " + name).strip(), body -> {
            JsonText now = JsonText.of(body).at(place.path());
            return now == null || now.text().isEmpty() || type(now) != type(place) ? body : change.apply(now);
        });
    }

    private static char type(JsonText value) {
        return value.text().matches("-?\\d{1,18}") ? '0' : value.text().charAt(0);
    }
}
