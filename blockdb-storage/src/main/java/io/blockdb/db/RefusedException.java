package io.blockdb.db;

import java.util.List;

/** The rules refuse a batch. Nothing of it was written. {@link #operations} tells which operations are the reason. */
public class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Why a batch is refused. */
    public enum Reason {
        /** A condition of the batch does not hold: see {@link ConflictException}. */
        CONDITION_FAILED,
        /** A key of a write-once table holds another value. */
        DUPLICATE_KEY,
        /** Some write-once puts of the batch are already in the ledger, but not the batch as a whole. */
        PARTLY_STORED,
        /** The value of this write-once key was erased. The key accepts no other value. */
        ERASED,
        /** A delete, or a put that expires, in a table that is not versioned. */
        NOT_VERSIONED,
        /** A delete of an absent key. */
        KEY_ABSENT,
        /** A put that has expired already. */
        EXPIRED,
        /** The batch writes the same key twice. */
        KEY_TWICE,
        /** The table exists with other properties, or had entries before it was created. */
        TABLE_CONFLICT,
        /** The table does not exist, or was not created while implicit tables are off. */
        NO_SUCH_TABLE,
        /** The table became erasable, or got another rule, after the batch was prepared. Prepare it again. */
        TABLE_CHANGED,
        /** The request id was already used for another batch. */
        REQUEST_CONFLICT,
        /** The key id was already used, or the key to be retired does not exist. */
        KEY_CONFLICT,
        /** The entry does not exist, or its value cannot be erased. */
        NOT_ERASABLE,
        /** The id of the principal or token was already used, or an active principal has the same name. */
        PRINCIPAL_CONFLICT,
        /** The principal or token does not exist, or was removed. */
        NO_SUCH_PRINCIPAL,
        /** A credential was changed concurrently, and the batch does not erase the new one. Try again. */
        CREDENTIAL_CHANGED,
        /** The level of the rules can only be raised, and only to a level that this version knows. */
        LEVEL_CONFLICT,
        /** The transaction has already been committed or aborted, which is final. */
        TRANSACTION_ENDED,
        /** The index exists with another declaration, or it is unique and its table has entries. */
        INDEX_CONFLICT,
        /** The index does not exist. */
        NO_SUCH_INDEX,
        /** The operation is not allowed for clients, or exceeds a limit of the ledger. */
        INVALID,
        /** Another key has the same values in the fields of a unique index. */
        DUPLICATE_VALUE,
        /** A transaction over several shards holds a key or a table: see {@link LockedException}. */
        LOCKED,
        /** A retention rule or a legal hold forbids the erasure. */
        RETAINED,
        /** The change would shorten the time that values are kept, or contradicts the table's retention rule. */
        RETENTION_CONFLICT,
        /** Another hold has this name, or too many holds stand. */
        HOLD_CONFLICT,
        /** No hold of this name stands. */
        NO_SUCH_HOLD,
        /** The change needs a level of the rules that a member of the cluster is not known to have. */
        OLDER_MEMBER,
        /** A value does not meet the rule of its table. The message names the part that it fails. */
        RULE_VIOLATED
    }

    private final Reason reason;
    private final transient List<Integer> operations;

    /**
     * Creates a refusal.
     *
     * @param operations numbers of the operations that are the reason, from 0; empty if it is the batch as a whole
     */
    public RefusedException(Reason reason, List<Integer> operations, String message) {
        super(message);
        this.reason = reason;
        this.operations = List.copyOf(operations);
    }

    /** Why the batch was refused. */
    public Reason reason() {
        return reason;
    }

    /** Numbers of the operations that are the reason, from 0; empty if it is the batch as a whole. */
    public List<Integer> operations() {
        return operations;
    }
}
