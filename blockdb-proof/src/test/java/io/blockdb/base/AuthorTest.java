package io.blockdb.base;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.proof.EntryLeaf;
import io.blockdb.testing.Seed;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AuthorTest {
    private static final String SHOP = "5f0c3a9e1b7d2c44";
    private static final String OTHER = "0123456789abcdef";

    @ParameterizedTest
    @ValueSource(
            strings = {"", "ada", SHOP, "billing/ann", "/usr/bin/app", "/", "/#x", "/ann#", "5F0C3A9E1B7D2C44/ann"})
    void otherAuthorsReadAsBefore(String text) {
        Author author = Author.parse(text);
        assertEquals(new Author(text, "", ""), author);
        assertEquals(text, author.toString());
        assertEquals(text, author.describe(null));
        assertTrue(author.matches(text));
        assertFalse(author.matches("ann"));
    }

    @Test
    void whateverIsAcceptedComesBackWithItsPrincipal() {
        Random random = Seed.random();
        List<String> pieces = List.of("/", "#", " ", "\n", "\u2028", "é", "a", "b", "\ud800", OTHER);
        int accepted = 0;
        for (int round = 0; round < 5_000; round++) {
            String[] texts = {"", ""};
            for (int i = random.nextInt(7); i > 0; i--) {
                texts[random.nextInt(2)] += pieces.get(random.nextInt(pieces.size()));
            }
            Author asked;
            try {
                asked = Author.onBehalfOf(texts[0], texts[1].isEmpty() ? null : texts[1]);
            } catch (IllegalArgumentException refused) {
                continue;
            }
            accepted++;
            Author stored = Author.parse(asked.through(SHOP).toString());
            assertEquals(new Author(SHOP, texts[0], texts[1]), stored);
            assertFalse(stored.matches(OTHER), stored::toString);
            assertFalse(stored.describe(null).startsWith(OTHER), stored::toString);
        }
        assertTrue(accepted > 100);
    }

    @Test
    void theLongestAuthorFitsAnEntry() {
        Author longest = Author.onBehalfOf("u".repeat(128), "r".repeat(100)).through(SHOP);
        assertTrue(longest.toString().length() <= EntryLeaf.AUTHOR_LENGTH_MAX);
        assertThrows(IllegalArgumentException.class, () -> Author.onBehalfOf("é".repeat(65), null));
        assertThrows(IllegalArgumentException.class, () -> Author.onBehalfOf("u", "r".repeat(101)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " a", "a ", "a\tb", "a\u0085", "\ud800", "a\ufffd"})
    void badTextsAreRefused(String text) {
        assertThrows(IllegalArgumentException.class, () -> Author.requested(text, null));
        assertThrows(IllegalArgumentException.class, () -> Author.requested("ann", text));
    }

    @Test
    void partsThatWouldGetLostAreRefused() {
        assertThrows(IllegalArgumentException.class, () -> Author.requested(null, "T-17"));
        assertThrows(
                IllegalArgumentException.class,
                () -> Author.requested("ann", null).through("billing"));
    }

    @Test
    void aSearchFindsThePrincipalOrTheEndUser() {
        Author author = Author.parse(SHOP + "/ann#T-17");
        for (String wanted : List.of(SHOP, "ann", "/ann", "/ann#T-17", SHOP + "/ann", SHOP + "/ann#T-17")) {
            assertTrue(author.matches(wanted), wanted);
        }
        for (String wanted : List.of("", OTHER, "an", "T-17", "/bob", "/ann#T-1", OTHER + "/ann", SHOP + "/")) {
            assertFalse(author.matches(wanted), wanted);
        }
        assertFalse(Author.parse("/ann").matches(""));
        assertTrue(Author.parse(SHOP + "/" + OTHER).matches("/" + OTHER));
    }

    @Test
    void aSearchIgnoresTheMarkOfAFollower() {
        for (String mark : List.of(" | may include a migration", " | may include earlier changes")) {
            Author marked = Author.parse("/ann#T-17" + mark);
            assertTrue(marked.matches("/ann#T-17") && marked.matches("/ann#T-17" + mark));
            assertFalse(marked.matches("/ann#T-1"));
            assertFalse(Author.parse("/ann#T-17").matches("/ann#T-17" + mark));
            assertFalse(Author.parse("/ann#T-17" + mark + "!").matches("/ann#T-17"));
        }
    }

    @Test
    void aDescriptionHasBoth() {
        assertEquals(
                "ann, through web-shop (" + SHOP + "), reference T-17",
                Author.parse(SHOP + "/ann#T-17").describe("web-shop"));
        assertEquals("ann, through an unnamed program", Author.parse("/ann").describe(null));
        assertEquals(
                "\"root (" + OTHER + ")\", through " + SHOP,
                Author.parse(SHOP + "/root (" + OTHER + ")").describe(null));
        assertEquals(
                "\"ann\"\", through root\", through " + SHOP + ", reference \"1, by root\"",
                Author.parse(SHOP + "/ann\", through root#1, by root").describe(null));
    }

    @Test
    void theEscapingOfEndUserNamesIsStable() {
        for (String usual : List.of("ann", "CORP\\Zoë O'Brien", "100%", "auth0|7", "😀", "u".repeat(128))) {
            assertEquals(usual, Author.endUserOf(usual));
        }
        assertEquals("eve%23EXT%23@corp", Author.endUserOf("eve#EXT#@corp"));
        assertEquals("%20a%2F%252F%%0A", Author.endUserOf(" a/%2F%\n"));
        assertEquals("several%20users", Author.endUserOf("several users"));
        assertEquals("%FED800", Author.endUserOf("\ud800"));
        assertEquals("é".repeat(42) + "%FFc8a2666a1a2bceeac205744f944a3f5bdad0fb46", Author.endUserOf("é".repeat(65)));
    }

    @Test
    void eachLoginHasItsOwnEndUserAndFindsIt() {
        Random random = Seed.random();
        List<String> pieces = List.of(
                "/",
                "#",
                " ",
                "\u0085",
                "\u2028",
                "\ufffd",
                "%",
                "2",
                "3",
                "F",
                "?",
                "\ud800",
                "\udc00",
                "é".repeat(42));
        Map<String, String> logins = new HashMap<>();
        for (int round = 0; round < 500; round++) {
            String login = random.ints(1 + random.nextInt(5), 0, pieces.size())
                    .mapToObj(pieces::get)
                    .collect(Collectors.joining());
            for (String name : List.of(login, Author.endUserOf(login))) {
                Author author = Author.parse(SHOP + Author.onBehalfOf(Author.endUserOf(name), "T-17"));
                assertEquals(name, logins.computeIfAbsent(author.endUser(), unused -> name));
                assertTrue(
                        author.matches(name) && author.matches("/" + name) && author.matches(SHOP + "/" + name), name);
                assertFalse(author.matches(name + "x") || author.matches(OTHER + "/" + name), name);
            }
        }
    }
}
