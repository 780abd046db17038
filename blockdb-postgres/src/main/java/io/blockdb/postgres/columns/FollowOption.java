package io.blockdb.postgres.columns;

/** A choice for a whole follower. The ledger remembers it under its name in small letters. */
public enum FollowOption {
    /** Each table is proved from its admission on. */
    PROVED
}
