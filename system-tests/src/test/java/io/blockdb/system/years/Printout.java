package io.blockdb.system.years;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.system.fixtures.Launched;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What a program has told a person: the output of a command, a part of a log, or a report of health. */
record Printout(String text) {
    static Printout of(Launched.Outcome outcome) {
        return new Printout(outcome.out() + outcome.err());
    }

    Printout and(Printout more) {
        return new Printout(text + "\n" + more.text);
    }

    boolean says(String pattern) {
        return Pattern.compile(pattern).matcher(text).find();
    }

    /** The first group of a pattern that the text must have. */
    String part(String pattern) {
        Matcher found = Pattern.compile(pattern).matcher(text);
        assertTrue(found.find(), () -> "expected advice like \"" + pattern + "\", found: " + text);
        return found.group(1);
    }

    /** The first group of each match. */
    List<String> parts(String pattern) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    /** The arguments of the quoted command that ends with a text. The terminal knows the address, so they lack it. */
    String command(String end) {
        return part("'(?:blockdb-cli )?(?:--url URL )?((?:-d \\S+ )?" + end + ")'");
    }
}
