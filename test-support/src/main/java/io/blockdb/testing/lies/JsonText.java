package io.blockdb.testing.lies;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A value in a JSON text, with its place there. An edit returns the whole text, and keeps all other values as they are
 * written. A text that is no JSON object or array counts as one value without children.
 *
 * @param document the whole text
 * @param path such as {@code /entries/0/value}; empty for the outermost value
 * @param start where the value begins
 * @param end where it ends
 * @param children the members of an object, or the elements of an array
 */
record JsonText(String document, String path, int start, int end, List<JsonText> children) {
    private static final Pattern TOKEN = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|[{}\\[\\]]|[^\\s,:{}\\[\\]\"]+");

    private static final Pattern INDEX = Pattern.compile("/\\d+");

    static JsonText of(String document) {
        Matcher tokens = TOKEN.matcher(document);
        return (document.startsWith("{") || document.startsWith("[")) && tokens.find()
                ? parse(document, "", tokens)
                : new JsonText(document, "", 0, document.length(), List.of());
    }

    /** Reads the value that begins with the current token. */
    private static JsonText parse(String document, String path, Matcher tokens) {
        int start = tokens.start();
        boolean object = tokens.group().equals("{");
        List<JsonText> children = new ArrayList<>();
        if (object || tokens.group().equals("[")) {
            while (tokens.find() && !tokens.group().equals(object ? "}" : "]")) {
                String name = Integer.toString(children.size());
                if (object) {
                    name = document.substring(tokens.start() + 1, tokens.end() - 1);
                    tokens.find();
                }
                children.add(parse(document, path + "/" + name, tokens));
            }
        }
        return new JsonText(document, path, start, tokens.end(), children);
    }

    String text() {
        return document.substring(start, end);
    }

    String name() {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    /** The path without the numbers of elements. */
    String shape() {
        return INDEX.matcher(path).replaceAll("/*");
    }

    /** Values with the same role can stand for each other: members with one name, and elements of like arrays. */
    String role() {
        return name().isEmpty() || Character.isDigit(name().charAt(0)) ? shape() : name();
    }

    boolean isArray() {
        return document.startsWith("[", start);
    }

    boolean isObject() {
        return document.startsWith("{", start);
    }

    /** This value and all in it. */
    Stream<JsonText> all() {
        return Stream.concat(Stream.of(this), children.stream().flatMap(JsonText::all));
    }

    @Nullable
    JsonText at(String wanted) {
        if (path.equals(wanted)) {
            return this;
        }
        for (JsonText child : children) {
            JsonText found = wanted.startsWith(child.path) ? child.at(wanted) : null;
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    /** The whole text, with another value in this one's place. */
    String replacedBy(String other) {
        return document.substring(0, start) + other + document.substring(end);
    }

    /** The whole text, after a change of the list of this value's children. */
    String withChildren(Consumer<List<JsonText>> change) {
        List<JsonText> changed = new ArrayList<>(children);
        change.accept(changed);
        return replacedBy(
                isArray()
                        ? changed.stream().map(JsonText::text).collect(joining(",", "[", "]"))
                        : changed.stream()
                                .map(member -> '"' + member.name() + "\":" + member.text())
                                .collect(joining(",", "{", "}")));
    }
}
