package io.blockdb.db;

import java.util.List;

/**
 * Thrown if the database rejects a batch, for example because of a table's policy or constraint. Nothing of the batch
 * was written. {@link #reason} classifies the cause, and {@link #operations} identifies the offending operations.
 */
public class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The reason why a batch was rejected. */
    public enum Reason {
        /** A condition of the batch does not hold: see {@link ConflictException}. */
        CONDITION_FAILED,
        /** A key of a write-once table already has a different value: see {@link DuplicateKeyException}. */
        DUPLICATE_KEY,
        /**
         * Some of the batch's write-once puts are already in the ledger, but the batch as a whole does not repeat an
         * earlier batch.
         */
        PARTLY_STORED,
        /** The value of a write-once key was erased, and the key accepts no new value. */
        ERASED,
        /** The batch has a delete, or a put with an expiry time, in a table that is not versioned. */
        NOT_VERSIONED,
        /** The batch deletes a key that is absent. */
        KEY_ABSENT,
        /** The expiry time of a put has already passed. */
        EXPIRED,
        /** The batch writes the same key twice. */
        KEY_TWICE,
        /**
         * The table exists with different properties, or was to be created as versioned although it already has
         * entries.
         */
        TABLE_CONFLICT,
        /**
         * The table does not exist, or it was never created and {@linkplain BlockDb#setImplicitTables implicit tables}
         * are disabled.
         */
        NO_SUCH_TABLE,
        /**
         * The table became erasable, or got a different constraint, after the batch was encoded. {@link BlockDb#write}
         * retries such a batch automatically.
         */
        TABLE_CHANGED,
        /** The request id was already used for a different batch. */
        REQUEST_CONFLICT,
        /** The id of the new signing key was already used, or the signing key to be retired does not exist. */
        KEY_CONFLICT,
        /** The entry to be erased does not exist, or its value is not erasable. */
        NOT_ERASABLE,
        /** The id of the principal or token was already used, or an active principal has the same name. */
        PRINCIPAL_CONFLICT,
        /** The principal or token does not exist, or was removed. */
        NO_SUCH_PRINCIPAL,
        /** A credential was changed concurrently, and the batch does not erase the new one. Retry the change. */
        CREDENTIAL_CHANGED,
        /**
         * The change conflicts with the ledger's feature version (level). The version can only be raised, and only to
         * one that this release supports.
         */
        LEVEL_CONFLICT,
        /** The transaction has already committed or aborted, and that outcome is final. */
        TRANSACTION_ENDED,
        /**
         * The secondary index exists with a different definition, or it is unique and its table already has entries.
         */
        INDEX_CONFLICT,
        /** The secondary index does not exist. */
        NO_SUCH_INDEX,
        /** The operation is not allowed for clients, or exceeds a limit of the ledger. */
        INVALID,
        /** Another key has the same values in the fields of a unique index. */
        DUPLICATE_VALUE,
        /** A cross-shard transaction has locked a key or a table: see {@link LockedException}. */
        LOCKED,
        /** A retention rule or a legal hold forbids the erasure. */
        RETAINED,
        /** The change would shorten the table's minimum retention period, or contradicts its retention rule. */
        RETENTION_CONFLICT,
        /** Another legal hold has this name, or too many holds are active. */
        HOLD_CONFLICT,
        /** No active legal hold has this name. */
        NO_SUCH_HOLD,
        /** The change needs a feature version that some cluster member is not known to support. */
        OLDER_MEMBER,
        /** A value violates its table's constraint (rule). The message names the failing part of the constraint. */
        RULE_VIOLATED
    }

    private final Reason reason;
    private final transient List<Integer> operations;

    /**
     * Creates the exception.
     *
     * @param operations the zero-based indexes of the offending operations; empty if the batch is rejected as a whole
     */
    public RefusedException(Reason reason, List<Integer> operations, String message) {
        super(message);
        this.reason = reason;
        this.operations = List.copyOf(operations);
    }

    /** Returns the reason why the batch was rejected. */
    public Reason reason() {
        return reason;
    }

    /**
     * Returns the zero-based indexes of the offending operations in the batch, or an empty list if the batch was
     * rejected as a whole.
     */
    public List<Integer> operations() {
        return operations;
    }
}
