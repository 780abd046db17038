package io.blockdb.postgres.columns;

/** An option that applies to a whole connector. It is stored in the ledger under its lower-case name. */
public enum FollowOption {
    /** Each captured table gets the trigger that identifies the user of each change ({@code --authors}). */
    AUTHORS,
    /**
     * A new column whose name suggests a secret is excluded until an operator decides. Connectors that were set up by
     * release 0.4.0 or older lack this option, and only warn.
     */
    NEW_SECRETS_WAIT,
    /** Each captured table becomes a proved table when it is added to the connector ({@code --proved}). */
    PROVED
}
