package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a system table: the encoding of its keys and values, the validation of operations on it, and the
 * checks that {@code verify} applies to its stored entries. To add a system table, write a subclass and list it in
 * {@link AllSystemTables}.
 *
 * <p>Threading: immutable. The mutable state is in {@link SystemRules} and {@link SystemTableHistory}.
 */
public abstract class SystemTable {
    abstract TableName name();

    /** Returns the key that an operation writes in this table, or null if the operation belongs to another table. */
    abstract byte @Nullable [] keyOf(Operation operation);

    /**
     * Returns the value that an operation would write, without validating it. Returns null if the operation modifies
     * something that does not exist.
     */
    abstract byte @Nullable [] valueOf(SystemOperation op) throws IOException;

    /**
     * Validates an operation on this table, and returns whether it adds an entry or repeats an existing one.
     *
     * @throws io.blockdb.db.RefusedException if the operation is rejected
     */
    abstract Finding decide(SystemOperation op) throws IOException;

    /**
     * Checks, for {@code verify}, that a stored entry obeyed the rules in effect when it was written, and records its
     * effect in {@code history}.
     *
     * @param value the entry's value, or null if it was erased
     * @return a description of the violation, or null if there is none
     * @throws IOException if the entry cannot be parsed
     */
    public abstract @Nullable String check(
            EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history) throws IOException;
}
