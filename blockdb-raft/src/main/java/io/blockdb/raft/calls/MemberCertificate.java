package io.blockdb.raft.calls;

import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;

/**
 * A certificate from the operator's own authority. It must name the host under which the others reach this member.
 *
 * @param own the certificate and its key
 * @param authorities whoever has a certificate that these trust is a member
 */
public record MemberCertificate(KeyManager own, TrustManager authorities) implements MemberCredentials {}
