/**
 * Loads the server's TLS configuration from PEM files, using only the JDK. {@code Certificates} reads and validates the
 * certificates for client connections and for those between cluster members, and detects renewed files.
 * {@code CertificateExpiry} determines when to warn that a certificate will expire.
 */
@NullMarked
package io.blockdb.server.security.tls;

import org.jspecify.annotations.NullMarked;
