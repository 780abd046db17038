package io.blockdb.raft.tls;

/** The secret that the members of a cluster share. Who knows it is a member. */
public final class ClusterSecret implements MemberCredentials {
    /** Shorter ones could be guessed from a certificate that was recorded. */
    public static final int LENGTH_MIN = 32;

    private final String text;

    private ClusterSecret(String text) {
        this.text = text;
    }

    /** @throws IllegalArgumentException if it has fewer than 32 characters */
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

    /** Does not show the secret. */
    @Override
    public String toString() {
        return "ClusterSecret";
    }
}
