package io.blockdb.postgres.columns;

/** A choice for a whole follower. The ledger remembers it under its name in small letters. */
public enum FollowOption {
    /** Each table gets the trigger that names the author of a change. */
    AUTHORS,
    /** A new column whose name suggests a secret is left out. Followers that 0.4.0 or older has set up only warn. */
    NEW_SECRETS_WAIT,
    /** Each table is proved from its admission on. */
    PROVED
}
