package io.blockdb.testing.lies;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * One way to answer a call falsely.
 *
 * @param kind how it was made
 * @param name says what it changes
 * @param teller gives a new responder for each call, because a lie may count requests
 */
public record Lie(Kind kind, String name, Supplier<Responder> teller) {
    /** The keys and values in the route of a name. A star stands for a number, so a height differs from a time. */
    private static final Pattern ARGUMENT =
            Pattern.compile("(?<=/receipt/|/get/|/history/)[^?\\s]+|(?<=[?&]\\w{1,20}=)(?!\\*)[^&\\s]+");

    /** Which element of a list, and which repetition of a request. */
    private static final Pattern POSITION = Pattern.compile("(?<=/|from request )\\d+(?=[/ ])");

    /** The ways to make a lie. */
    public enum Kind {
        /** A field of an answer is dropped, nulled, changed, or swapped with that of another answer. */
        FIELD,
        /** A row is dropped, doubled, moved, or added from another answer. */
        ROW,
        /** The server does the work, and an error, another program's page, or a broken answer arrives. */
        STATUS,
        /** The server gets another question or another write. */
        QUESTION,
        /** An earlier answer arrives, and the server gets nothing. */
        REPLAY,
        /** Another history gives some answers. */
        MIXED,
        /** Another history gives the answers, with parts of the true ones. */
        SPLICED,
        /** Another history gives all answers. */
        IMPOSTOR,
        /** The server gets another question, and its answer loses the receipts that would show that. */
        OMISSION,
        /** The server signs a history in which a write is dropped, added or moved. */
        HISTORY,
        /** The server takes a write, and then answers as it did in an earlier run. */
        PAST
    }

    /** What lies have in common that make the same change to the same field of the same kind of answer. */
    public String shape() {
        String anyArgument = ARGUMENT.matcher(name).replaceAll("");
        return kind == Kind.QUESTION
                ? anyArgument
                : POSITION.matcher(anyArgument).replaceAll("*");
    }

    /** Chooses at most this many lies. The kinds take turns, so that a small sample has the rare kinds too. */
    public static List<Lie> sample(List<Lie> all, int count, Random random) {
        List<Lie> shuffled = new ArrayList<>(all);
        Collections.shuffle(shuffled, random);
        Map<Kind, Deque<Lie>> byKind = new EnumMap<>(Kind.class);
        shuffled.forEach(lie ->
                byKind.computeIfAbsent(lie.kind, kind -> new ArrayDeque<>()).add(lie));
        List<Deque<Lie>> order = new ArrayList<>(byKind.values());
        Collections.shuffle(order, random);
        Deque<Deque<Lie>> turns = new ArrayDeque<>(order);
        List<Lie> chosen = new ArrayList<>();
        while (chosen.size() < count && !turns.isEmpty()) {
            Deque<Lie> next = turns.remove();
            chosen.add(next.remove());
            if (!next.isEmpty()) {
                turns.add(next);
            }
        }
        return chosen;
    }
}
