package io.blockdb.raft.tls;

/** The secret that the members of a cluster share. Any server that has it is trusted as a member. */
public final class ClusterSecret implements MemberCredentials {
    /**
     * The minimum length of a secret, in characters. A shorter one could be brute-forced offline from a recorded
     * certificate.
     */
    public static final int LENGTH_MIN = 32;

    private final String text;

    private ClusterSecret(String text) {
        this.text = text;
    }

    /**
     * Creates a cluster secret from its text.
     *
     * @throws IllegalArgumentException if the text has fewer than 32 characters
     */
    public static ClusterSecret of(String text) {
        if (text.length() < LENGTH_MIN) {
            throw new IllegalArgumentException("the cluster secret has " + text.length()
                    + " characters, and needs at least " + LENGTH_MIN + ": draw one with 'openssl rand -hex 32'");
        }
        return new ClusterSecret(text);
    }

    char[] characters() {
        return text.toCharArray();
    }

    /** Returns a constant string, so that the secret never appears in logs. */
    @Override
    public String toString() {
        return "ClusterSecret";
    }
}
