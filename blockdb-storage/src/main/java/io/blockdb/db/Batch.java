package io.blockdb.db;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;
import io.blockdb.hashing.ParallelPrecompute;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.PreparedBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An atomic batch in the form in which it is proposed: one author's operations, the salts of their values, an optional
 * request id, and preconditions. All random and node-local inputs are fixed here, so whether the batch is accepted
 * depends only on the ledger.
 *
 * <p>The entries of puts and deletes depend only on the batch. {@link #prepare} encodes and hashes them in the caller's
 * thread, which takes that work off the committing thread.
 *
 * <p>Threading: not thread-safe. One thread creates and prepares a batch, and then hands it to the committing thread.
 *
 * @hidden
 */
@Internal
public final class Batch {
    /** The maximum number of puts and deletes in one batch. */
    public static final int OPERATIONS_MAX = 10_000;

    /** The maximum number of conditions in one batch. */
    public static final int CONDITIONS_MAX = 10_000;

    /** The maximum total size in bytes of a batch's keys and values, including the keys in its conditions. */
    public static final int BYTES_MAX = 8 << 20;

    public static final byte[] NO_SALT = {};

    private static final byte[] EMPTY = {};

    /**
     * The number of permission conditions ({@link Principals#basis}) that are exempt from the batch's limits: one for
     * the principal, one for its credential, and one for each of up to 100 groups.
     */
    private static final int PERMISSION_CONDITIONS_MAX = 102;

    /**
     * An upper bound in bytes for the leaf data and value of a system table entry. The value may contain an erased
     * entry's key in base64, and strings that JSON escaping makes up to six times longer.
     */
    private static final int SYSTEM_ENTRY_BYTES = 128 << 10;

    /** An upper bound in bytes for a transaction's commit record. */
    private static final int COMMITTED_ENTRY_BYTES = 1 << 10;

    private final String author;
    private final byte[] authorUtf8;
    private final List<Operation> operations;
    private final List<byte[]> salts;
    private final byte @Nullable [] requestId;
    private final List<Condition> conditions;
    private @Nullable BlockEntry @Nullable [] prepared;
    private @Nullable PreparedBlock preparedBlock;
    private final long blockBytes;
    private boolean formerRules;
    private boolean countsDeletedKeys;
    private RuleCheck ruleCheck = RuleCheck.NONE;

    /**
     * The result of checking a batch's values against the table constraints. Only the proposing member evaluates
     * constraints. Replicas trust this result, so they reach the same decision even if their releases interpret a
     * constraint differently.
     *
     * @param entries the number of ledger entries at the time of the check, which identifies the constraints that were
     *     used
     * @param violations the indexes of the puts whose values violate a constraint
     */
    public record RuleCheck(long entries, List<Integer> violations) {
        /** The result when the proposer found no constraint for any table of the batch. */
        public static final RuleCheck NONE = new RuleCheck(0, List.of());
    }

    /** Creates a batch without conditions. {@link #Batch(String, List, List, byte[], List)} describes the arguments. */
    public Batch(String author, List<Operation> operations, List<byte[]> salts, byte @Nullable [] requestId) {
        this(author, operations, salts, requestId, List.of());
    }

    /**
     * Creates a batch. The arrays are not copied, and must not be modified.
     *
     * @param author the author of the entries, or an empty string; at most 255 bytes of UTF-8 without control
     *     characters
     * @param operations at least one operation
     * @param salts one salt for each operation: 16 bytes, or an empty array for no salt
     * @param requestId an idempotency key of 1 to 128 bytes, or null
     * @param conditions preconditions that must all hold; may be empty
     * @throws IllegalArgumentException if there are more than {@link #OPERATIONS_MAX} puts and deletes, if their keys
     *     and values exceed {@link #BYTES_MAX} bytes, or if another limit is exceeded
     */
    public Batch(
            String author,
            List<Operation> operations,
            List<byte[]> salts,
            byte @Nullable [] requestId,
            List<Condition> conditions) {
        if (operations.isEmpty()) {
            throw new IllegalArgumentException("the batch is empty");
        }
        if (salts.size() != operations.size()) {
            throw new IllegalArgumentException(salts.size() + " salts for " + operations.size() + " operations");
        }
        if (requestId != null && (requestId.length == 0 || requestId.length > SystemTables.REQUEST_ID_LENGTH_MAX)) {
            throw new IllegalArgumentException("request id must have 1 to " + SystemTables.REQUEST_ID_LENGTH_MAX
                    + " bytes, has " + requestId.length);
        }
        this.author = author;
        this.authorUtf8 = author.isEmpty() ? EMPTY : author.getBytes(StandardCharsets.UTF_8);
        this.operations = List.copyOf(operations);
        this.salts = List.copyOf(salts);
        this.requestId = requestId;
        this.conditions = List.copyOf(conditions);
        checkAuthor();
        this.blockBytes = checkLimits();
    }

    private void checkAuthor() {
        if (author.isEmpty()) {
            return;
        }
        if (authorUtf8.length > EntryLeaf.AUTHOR_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "author must have at most " + EntryLeaf.AUTHOR_LENGTH_MAX + " bytes, has " + authorUtf8.length);
        }
        if (!new String(authorUtf8, StandardCharsets.UTF_8).equals(author)) {
            throw new IllegalArgumentException("author is not valid Unicode: it has a lone surrogate");
        }
        if (author.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("author has a control character");
        }
    }

    /** Returns the author, or an empty string if the batch has none. */
    public String author() {
        return author;
    }

    public List<Operation> operations() {
        return operations;
    }

    /** Returns the salt of the operation at the given index; an empty array if it has none. */
    public byte[] salt(int operation) {
        return salts.get(operation);
    }

    /** Returns the request id (idempotency key), or null if the batch has none. */
    public byte @Nullable [] requestId() {
        return requestId;
    }

    public List<Condition> conditions() {
        return conditions;
    }

    /**
     * Marks this batch for the condition semantics of older releases, in which a condition ignores erasures and cannot
     * refer to permissions. A cluster needs this while it has a member of such a release, and when it replays that
     * member's proposals from the Raft log.
     */
    public Batch byFormerRules() {
        formerRules = true;
        return this;
    }

    /** Returns whether this batch uses the condition semantics of older releases; see {@link #byFormerRules}. */
    public boolean hasFormerRules() {
        return formerRules;
    }

    /**
     * Marks this batch for the range limit of release 0.3.0, which also counts a range condition's deleted and expired
     * keys against {@link #CONDITIONS_MAX}. A cluster needs this while it has a member of that release, and when it
     * replays such proposals from the Raft log.
     */
    public Batch countingDeletedKeys() {
        countsDeletedKeys = true;
        return this;
    }

    /**
     * Returns whether deleted and expired keys count against the limit of range conditions, which is the case after
     * {@link #countingDeletedKeys} or {@link #byFormerRules}.
     */
    public boolean countsDeletedKeys() {
        return countsDeletedKeys || formerRules;
    }

    /** Attaches the result of the constraint check, and returns this batch. */
    public Batch checked(RuleCheck check) {
        ruleCheck = check;
        return this;
    }

    /** Returns the result of the constraint check; {@link RuleCheck#NONE} if none was attached. */
    public RuleCheck ruleCheck() {
        return ruleCheck;
    }

    public byte[] authorUtf8() {
        return authorUtf8;
    }

    /** Checks the batch's limits, and returns an upper bound for the bytes that it adds to a block. */
    private long checkLimits() {
        int clientOperations = 0;
        long bytes = checkConditions();
        long leaves = requestId == null ? 0 : SystemTables.REQUEST_ENTRY_BYTES;
        for (Operation operation : operations) {
            if (operation instanceof Operation.Put put) {
                clientOperations++;
                bytes += put.key().length + (long) put.value().length;
                leaves += EntryLeaf.encodedLength(authorUtf8.length, put.table(), 0);
            } else if (operation instanceof Operation.Delete delete) {
                clientOperations++;
                bytes += delete.key().length;
                leaves += EntryLeaf.encodedLength(authorUtf8.length, delete.table(), 0);
            } else if (operation instanceof Operation.Prepare) {
                // A prepared transaction stores each key a second time. It also stores each condition as a key range,
                // with the table name in both bounds.
                leaves += leaves + bytes + COMMITTED_ENTRY_BYTES * (1L + conditions.size());
            } else if (operation instanceof Operation.Decide decide) {
                leaves += COMMITTED_ENTRY_BYTES * (1L + decide.parts().size());
            } else if (operation instanceof Operation.EndPart) {
                // Count only the outcome record: PartRules separately caps the bytes that resolved parts add to a
                // block.
                leaves += COMMITTED_ENTRY_BYTES;
            } else {
                boolean committed = operation instanceof Operation.EndTransaction end && end.committed();
                leaves += committed ? COMMITTED_ENTRY_BYTES : SYSTEM_ENTRY_BYTES;
            }
        }
        if (clientOperations > OPERATIONS_MAX) {
            throw new IllegalArgumentException(
                    "a batch has at most " + OPERATIONS_MAX + " operations, this one has " + clientOperations);
        }
        if (bytes > BYTES_MAX) {
            throw new IllegalArgumentException(
                    "a batch has at most " + BYTES_MAX + " bytes of keys and values, this one has " + bytes);
        }
        return bytes + leaves;
    }

    /** Checks the limits of the conditions and returns the bytes of their keys. */
    private long checkConditions() {
        long bytes = 0;
        int exempt = 0;
        for (Condition condition : conditions) {
            if (condition.isOnRights() && exempt < PERMISSION_CONDITIONS_MAX) {
                exempt++;
                continue;
            }
            if (condition instanceof Condition.OfKey ofKey) {
                bytes += checkLength(ofKey.key(), 1);
            } else if (condition instanceof Condition.RangeUnchanged unchanged) {
                byte[] from = unchanged.range().from();
                byte[] to = unchanged.range().to();
                bytes += from == null ? 0 : checkLength(from, 0);
                bytes += to == null ? 0 : checkLength(to, 0);
            }
        }
        if (conditions.size() - exempt > CONDITIONS_MAX) {
            throw new IllegalArgumentException("a batch has at most " + CONDITIONS_MAX + " conditions, this one has "
                    + (conditions.size() - exempt));
        }
        return bytes;
    }

    private static int checkLength(byte[] key, int min) {
        if (key.length < min || key.length > EntryLeaf.KEY_LENGTH_MAX) {
            throw new IllegalArgumentException("the key of a condition has " + key.length + " bytes, not " + min
                    + " to " + EntryLeaf.KEY_LENGTH_MAX);
        }
        return key.length;
    }

    /** Returns an upper bound for the bytes of leaf data and values that this batch adds to a block. */
    public long blockBytes() {
        return blockBytes;
    }

    /**
     * Encodes and hashes the entries of all puts and deletes, so that the committing thread does not have to. The
     * entries of other operations depend on the ledger, and are built later. A second call does nothing.
     *
     * @throws IllegalArgumentException if an entry exceeds a limit of LEDGER.md; the message names the operation
     */
    public Batch prepare() {
        if (prepared != null) {
            return this;
        }
        @Nullable BlockEntry[] entries = new BlockEntry[operations.size()];
        try (ParallelPrecompute<BlockEntry> precomputed =
                ParallelPrecompute.start(entries.length, blockBytes, this::makeEntry)) {
            for (int i = 0; i < entries.length; i++) {
                BlockEntry entry = precomputed == null ? null : precomputed.made(i);
                entries[i] = entry == null ? makeEntry(i) : entry;
            }
        }
        prepared = entries;
        return this;
    }

    /** Calls {@link #prepare}, and also precomputes a {@link PreparedBlock} if the batch has only puts and deletes. */
    public void prepareBlock(int inlineValueLimit) {
        prepare();
        if (operations.stream().allMatch(each -> each instanceof Operation.Put || each instanceof Operation.Delete)) {
            List<BlockEntry> entries = IntStream.range(0, operations.size())
                    .mapToObj(this::prepared)
                    .toList();
            preparedBlock = new PreparedBlock(entries, inlineValueLimit);
        }
    }

    /**
     * Returns the block that {@link #prepareBlock} precomputed, and clears the reference to it. Returns null if there
     * is none.
     */
    public @Nullable PreparedBlock takePreparedBlock() {
        PreparedBlock taken = preparedBlock;
        preparedBlock = null;
        return taken;
    }

    private @Nullable BlockEntry makeEntry(int number) {
        boolean joined = number < operations.size() - 1 || requestId != null;
        try {
            return prepare(operations.get(number), salts.get(number), joined);
        } catch (IllegalArgumentException e) {
            throw operations.size() == 1
                    ? e
                    : new IllegalArgumentException("operation " + number + ": " + e.getMessage(), e);
        }
    }

    private @Nullable BlockEntry prepare(Operation operation, byte[] salt, boolean joined) {
        if (operation instanceof Operation.Put put) {
            return entry(
                    EntryLeaf.KIND_PUT, authorUtf8, put.table(), put.key(), put.value(), salt, put.expiresAt(), joined);
        }
        if (operation instanceof Operation.Delete delete) {
            return entry(EntryLeaf.KIND_DELETE, authorUtf8, delete.table(), delete.key(), EMPTY, NO_SALT, 0, joined);
        }
        return null;
    }

    /** Returns the encoded entry of the put or delete at the given index. {@link #prepare} must have been called. */
    public BlockEntry prepared(int operation) {
        @Nullable BlockEntry[] entries = prepared;
        BlockEntry entry = entries == null ? null : entries[operation];
        if (entry == null) {
            throw new IllegalStateException("operation " + operation + " was not prepared");
        }
        return entry;
    }

    /** Encodes and hashes one entry. {@code joined} is true if the next entry belongs to the same batch. */
    public static BlockEntry entry(
            int kind,
            byte[] author,
            TableName table,
            byte[] key,
            byte[] value,
            byte[] salt,
            long expiresAt,
            boolean joined) {
        // Copy a value that may be stored in the ledger's short frame format. That format stores no digest, so if the
        // caller modified the array between hashing and writing, the hash chain would break.
        byte[] stableValue =
                !joined && value.length <= BlockEntry.SHORT_VALUE_MAX ? Arrays.copyOf(value, value.length) : value;
        byte[] leaf = EntryLeaf.encode(kind, author, table, key, stableValue, salt, expiresAt, joined);
        byte[] hash = new byte[Hash.LENGTH];
        MerkleTree.leafHash(leaf, 0, leaf.length, hash, 0);
        return new BlockEntry(leaf, hash, new StoredValue(stableValue, salt));
    }
}
