package io.blockdb.access;

import org.jspecify.annotations.Nullable;

/**
 * A principal, with what it stands for at a provider of single sign-on.
 *
 * @param identity the person or program; null if there is none, or if the caller is no admin
 * @param group the group whose members have this principal's grants; null if it is no group
 */
public record Account(
        Principal principal,
        @Nullable Identity identity,
        @Nullable Group group) {}
