package io.blockdb.access;

/**
 * An account at a provider of single sign-on. It is personal data, so the ledger keeps it only in an erasable value.
 *
 * @param issuer the claim {@code iss} of the account's tokens
 * @param subject their claim {@code sub}
 * @param name the name of its principal
 */
public record Identity(String issuer, String subject, String name) {
    private static final int LENGTH_MAX = 255;

    /** @throws IllegalArgumentException if a part is not valid */
    public Identity {
        check("issuer", issuer);
        check("subject", subject);
        Principal.checkName(name);
    }

    static void check(String what, String text) {
        if (text.isEmpty() || text.length() > LENGTH_MAX || !text.chars().allMatch(c -> c >= ' ' && c <= '~')) {
            throw new IllegalArgumentException(
                    "the " + what + " must have 1 to " + LENGTH_MAX + " printable ASCII characters");
        }
    }
}
