package io.blockdb.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Base64;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Values that name their records, and a search for them that knows nothing of the format of evidence. */
final class MarkedValues {
    private static final Pattern MARK = Pattern.compile("\\bof-([a-z]+)-\\d");
    private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]{12,}=*");

    private MarkedValues() {}

    /** @param key only letters */
    static String of(String key, int total) {
        return "{\"note\":\"of-" + key + "-" + total + "\",\"total\":" + total + "}";
    }

    /** The keys of the records with a value in a text, also in base64. */
    static Set<String> in(String text) {
        Stream<String> decoded = BASE64.matcher(text)
                .results()
                .map(found -> found.group())
                .filter(word -> word.length() % 4 == 0 && !word.endsWith("==="))
                .map(word -> new String(Base64.getDecoder().decode(word), ISO_8859_1));
        return Stream.concat(Stream.of(text), decoded)
                .flatMap(each -> MARK.matcher(each).results())
                .map(found -> found.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
