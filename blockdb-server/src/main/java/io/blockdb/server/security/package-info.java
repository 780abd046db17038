/**
 * Authentication and authorisation for all of the server's protocols.
 *
 * <p>{@code CallerAuthenticator} turns a request's credentials into a {@code Caller}. It uses {@code LoginSessions} for
 * session tokens, {@code SingleSignOn} for OpenID Connect tokens, and {@code Lockout} against password guessing.
 *
 * <p>A protocol handler then accesses data only through the caller's {@code AccessGuard}. The guard provides
 * {@code GuardedStore} and {@code GuardedPrincipals}, which check the permissions again at the point where each
 * operation takes effect. docs/operate/auth.md describes those points.
 *
 * <p>{@code SecurityLog} records logins, denied requests and administrative changes. {@code ReadLog} records the reads
 * of audited tables.
 */
@NullMarked
package io.blockdb.server.security;

import org.jspecify.annotations.NullMarked;
