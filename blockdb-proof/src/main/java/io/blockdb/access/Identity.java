package io.blockdb.access;

/**
 * An account at a single sign-on provider. This is personal data, so the ledger stores it only in an erasable value.
 *
 * @param issuer the {@code iss} claim of the account's tokens
 * @param subject the {@code sub} claim of those tokens
 * @param name the name of the account's principal
 */
public record Identity(String issuer, String subject, String name) {
    private static final int LENGTH_MAX = 255;

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException unless the issuer and the subject have 1 to 255 printable ASCII characters, and
     *     the name is a valid principal name
     */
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
