package io.blockdb.access;

import org.jspecify.annotations.Nullable;

/**
 * A principal, together with the single sign-on identity or group that it represents.
 *
 * @param principal the principal
 * @param identity the account of the person or program at the identity provider; null if there is none, or if the
 *     caller is not an admin
 * @param group the group whose members receive this principal's grants; null if the principal is not a group
 */
public record Account(
        Principal principal,
        @Nullable Identity identity,
        @Nullable Group group) {}
