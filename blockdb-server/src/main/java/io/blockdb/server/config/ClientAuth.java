package io.blockdb.server.config;

/** Whether the server requests a TLS client certificate (mutual TLS). */
public enum ClientAuth {
    /** Clients are not asked for a certificate. */
    NONE("none"),
    /** A client certificate is requested but not required. If a client presents one, it must be valid. */
    OPTIONAL("optional"),
    /** A client without a valid certificate cannot connect. */
    REQUIRED("required");

    private final String word;

    ClientAuth(String word) {
        this.word = word;
    }

    /** Returns the value as it is written in {@code tls.client_auth}. */
    @Override
    public String toString() {
        return word;
    }
}
