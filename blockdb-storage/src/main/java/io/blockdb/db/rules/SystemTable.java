package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * One of BlockDB's own tables: the format of its keys and values, the rules for operations on it, and the checks that
 * verify applies to its entries. A new table is a new subclass, listed in {@link AllSystemTables}.
 *
 * <p>Threading: immutable. The state is in {@link SystemRules} and {@link SystemTableHistory}.
 */
public abstract class SystemTable {
    abstract TableName name();

    /** The key that an operation writes, or null if the operation belongs to another table. */
    abstract byte @Nullable [] keyOf(Operation operation);

    /**
     * The value that an operation would write, whether it is allowed or not. Null if it changes something that does not
     * exist.
     */
    abstract byte @Nullable [] valueOf(SystemOperation question) throws IOException;

    /**
     * Decides an operation.
     *
     * @throws io.blockdb.db.RefusedException if the rules refuse it
     */
    abstract Finding decide(SystemOperation question) throws IOException;

    /**
     * Checks an entry against the rules as they were when it was written.
     *
     * @param value null if it was erased
     * @return what is wrong with the entry, or null
     * @throws IOException if the entry cannot be parsed
     */
    public abstract @Nullable String check(
            EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history) throws IOException;
}
