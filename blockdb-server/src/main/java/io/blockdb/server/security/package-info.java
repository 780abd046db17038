/**
 * Authentication and authorization.
 *
 * <p>{@code CallerAuthenticator} admits a caller. A face reaches data only through the {@code AccessGuard} of its
 * caller. docs/operate/auth.md says when rights are checked.
 */
@NullMarked
package io.blockdb.server.security;

import org.jspecify.annotations.NullMarked;
