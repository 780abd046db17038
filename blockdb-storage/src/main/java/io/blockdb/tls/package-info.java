/**
 * Reads TLS certificates and private keys from PEM files, for the server and the command line. This package is not
 * public API.
 *
 * <p>{@code PemFile} parses a file into its sections and certificates. {@code PrivateKeyFile} decodes or decrypts a
 * key, and checks it against its certificate. {@code TlsStores} turns both into the JDK's key managers and trust
 * managers. {@code CertificateHosts} detects a certificate for the wrong host before it is used. An unusable file
 * causes a {@code TlsException} that says how to correct it.
 */
@NullMarked
package io.blockdb.tls;

import org.jspecify.annotations.NullMarked;
