package io.blockdb.access;

import static io.blockdb.proof.Refusals.assertIllegal;
import static io.blockdb.proof.Refusals.assertRange;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What may be used to log in. */
class LoginInputTest {
    private static final byte[] SALT = new byte[PasswordHash.SALT_LENGTH];
    private static final String ID = "00000000000000aa";

    @Test
    void theShortestAndTheLongestPasswordMatchTheirStoredHash() {
        for (int length : new int[] {8, 1024}) {
            char[] password = "p".repeat(length).toCharArray();
            PasswordHash made = PasswordHash.of(password, SALT, 1);
            PasswordHash stored = PasswordHash.kept(made.rounds(), made.salt(), made.hash());
            assertTrue(stored.matches(password));
            assertFalse(stored.matches("another one".toCharArray()));
        }
        // HMAC pads its key with zeros, so these two have the same hash.
        assertFalse(PasswordHash.of(new char[8], SALT, 1).matches(new char[0]));
        assertRange(1, 100_000_000, rounds -> PasswordHash.kept((int) rounds, SALT, new byte[32]));
    }

    @Test
    void namesAndIdsHaveTheirForm() {
        assertRange(1, 255, length -> new Identity(" ~", "s".repeat((int) length), "ada"));
        assertRange(1, 1024, length -> new Group("i", "c", "g".repeat((int) length)));
        for (String bad : List.of("", "a\u007fb", "a\nb", "\ud800")) {
            assertIllegal(() -> new Identity(bad, "s", "ada"));
            assertIllegal(() -> new Identity("i", "s", bad));
            assertIllegal(() -> new Group(bad, "c", "g"));
            assertIllegal(() -> new Group("i", bad, "g"));
            assertIllegal(() -> new Group("i", "c", bad));
            assertIllegal(() -> TokenText.of(bad, ID, new byte[32]));
            assertIllegal(() -> TokenText.of(ID, bad, new byte[32]));
        }
        assertTrue(Principal.isName("ada"));
        assertFalse(Principal.isName(":ada"));
    }

    @Test
    void aGroupIsFoundInNestedClaimsOfItsIssuer() {
        Map<String, ?> claims =
                Map.of("iss", "i", "one", "g", "a", Map.of("b.c", List.of("f", "g")), "", Map.of("d", "g"));
        for (String claim : List.of("one", "a.b.c", ".d")) {
            assertTrue(new Group("i", claim, "g").isIn(claims), claim);
            assertFalse(new Group("i", claim, "other").isIn(claims), claim);
            assertFalse(new Group("other", claim, "g").isIn(claims), claim);
        }
    }
}
