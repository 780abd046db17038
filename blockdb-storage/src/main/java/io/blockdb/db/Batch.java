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
 * A batch as it is proposed: the operations of one author, the salts of their values, an optional request id, and the
 * conditions under which it is written.
 * Everything random or local is already decided here, so that accepting the batch depends on the ledger alone.
 *
 * <p>The entries of puts and deletes depend only on the batch. {@link #prepare} encodes and hashes them in the caller's
 * thread, which relieves the committer.
 *
 * <p>Threading: one thread creates and prepares a batch, then hands it to the committer.
 *
 * @hidden
 */
@Internal
public final class Batch {
    /** The most puts and deletes in one batch. */
    public static final int OPERATIONS_MAX = 10_000;

    /** The most conditions in one batch. */
    public static final int CONDITIONS_MAX = 10_000;

    /** The most bytes of keys and values in one batch, with the keys of its conditions. */
    public static final int BYTES_MAX = 8 << 20;

    public static final byte[] NO_SALT = {};

    private static final byte[] EMPTY = {};

    /**
     * The conditions of {@link Principals#basis}: on the principal, on its credential, and on up to 100 of its groups.
     */
    private static final int ON_RIGHTS_MAX = 102;

    /**
     * An upper bound for an entry of a system table, leaf data and value together. The value may contain the key of an
     * erased entry in base64, and texts that JSON escaping makes up to six times longer.
     */
    private static final int SYSTEM_ENTRY_BYTES = 128 << 10;

    /** An upper bound for an entry that says that a transaction was committed. */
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
     * What the proposer of a batch has found when it compared the values with the rules of their tables. Replicas take
     * its word, so they decide alike even if their releases read a rule differently.
     *
     * @param entries it knew the rules in this many entries of the ledger
     * @param violations the numbers of the puts whose values fail
     */
    public record RuleCheck(long entries, List<Integer> violations) {
        /** The proposer knew no rule of any table of the batch. */
        public static final RuleCheck NONE = new RuleCheck(0, List.of());
    }

    /** Creates a batch without conditions. As {@link #Batch(String, List, List, byte[], List)}. */
    public Batch(String author, List<Operation> operations, List<byte[]> salts, byte @Nullable [] requestId) {
        this(author, operations, salts, requestId, List.of());
    }

    /**
     * Creates a batch. The arrays are not copied and must not change.
     *
     * @param author who writes, or an empty string; at most 255 bytes of UTF-8 without control characters
     * @param operations at least one
     * @param salts a salt for each operation: 16 bytes, or none
     * @param requestId 1 to 128 bytes, or null
     * @param conditions all of them must hold; none if empty
     * @throws IllegalArgumentException if there are more than {@link #OPERATIONS_MAX} puts and deletes, if their keys
     *     and values have more than {@link #BYTES_MAX} bytes, or if another limit is exceeded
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

    /** The author, or an empty string. */
    public String author() {
        return author;
    }

    /** The operations, in order. */
    public List<Operation> operations() {
        return operations;
    }

    /** The salt of an operation; empty if it has none. */
    public byte[] salt(int operation) {
        return salts.get(operation);
    }

    /** The request id, or null. */
    public byte @Nullable [] requestId() {
        return requestId;
    }

    /** The conditions, in order. */
    public List<Condition> conditions() {
        return conditions;
    }

    /**
     * Has this batch decided as by the releases in which conditions saw neither erasures nor rights. A cluster needs
     * that while it has such a member, and for the proposals that such members have left in its log.
     */
    public Batch byFormerRules() {
        formerRules = true;
        return this;
    }

    /** Whether {@link #byFormerRules} was called. */
    public boolean hasFormerRules() {
        return formerRules;
    }

    /**
     * Applies the rule of release 0.3.0 to this batch. That rule counts the deleted and expired keys of a range against
     * {@link #CONDITIONS_MAX}. A cluster needs that while it has such a member, and for the proposals that are in its
     * log.
     */
    public Batch countingDeletedKeys() {
        countsDeletedKeys = true;
        return this;
    }

    /** Whether {@link #countingDeletedKeys} or {@link #byFormerRules} was called. */
    public boolean countsDeletedKeys() {
        return countsDeletedKeys || formerRules;
    }

    /** Records how the values were checked. */
    public Batch checked(RuleCheck check) {
        ruleCheck = check;
        return this;
    }

    /** How the values were checked. */
    public RuleCheck ruleCheck() {
        return ruleCheck;
    }

    public byte[] authorUtf8() {
        return authorUtf8;
    }

    /** Checks the limits and returns the most bytes that the batch can add to a block. */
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
                // The part stores each key once more, and the table of each condition for both ends of its range.
                leaves += leaves + bytes + COMMITTED_ENTRY_BYTES * (1L + conditions.size());
            } else if (operation instanceof Operation.Decide decide) {
                leaves += COMMITTED_ENTRY_BYTES * (1L + decide.parts().size());
            } else if (operation instanceof Operation.EndPart) {
                leaves += COMMITTED_ENTRY_BYTES; // The rules limit what parts add to a block.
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
        int free = 0;
        for (Condition condition : conditions) {
            if (condition.isOnRights() && free < ON_RIGHTS_MAX) {
                free++;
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
        if (conditions.size() - free > CONDITIONS_MAX) {
            throw new IllegalArgumentException("a batch has at most " + CONDITIONS_MAX + " conditions, this one has "
                    + (conditions.size() - free));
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

    /** The most bytes of leaf data and values that the batch can add to a block. */
    public long blockBytes() {
        return blockBytes;
    }

    /**
     * Encodes and hashes the entries of all puts and deletes, so that the committer does not have to. The entries of
     * other operations depend on the ledger and are made later.
     *
     * @throws IllegalArgumentException if an entry exceeds a limit of LEDGER.md; the message names the operation
     */
    public Batch prepare() {
        if (prepared != null) {
            return this;
        }
        @Nullable BlockEntry[] entries = new BlockEntry[operations.size()];
        try (ParallelPrecompute<BlockEntry> ahead =
                ParallelPrecompute.start(entries.length, blockBytes, this::makeEntry)) {
            for (int i = 0; i < entries.length; i++) {
                BlockEntry made = ahead == null ? null : ahead.made(i);
                entries[i] = made == null ? makeEntry(i) : made;
            }
        }
        prepared = entries;
        return this;
    }

    /** Also computes the {@link PreparedBlock}, if the batch has only puts and deletes. */
    public void prepareBlock(int inlineValueLimit) {
        prepare();
        if (operations.stream().allMatch(each -> each instanceof Operation.Put || each instanceof Operation.Delete)) {
            List<BlockEntry> entries = IntStream.range(0, operations.size())
                    .mapToObj(this::prepared)
                    .toList();
            preparedBlock = new PreparedBlock(entries, inlineValueLimit);
        }
    }

    /** Returns the result of {@link #prepareBlock} once, and otherwise null. */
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

    /** The entry that {@link #prepare} made for a put or delete. The batch must be prepared. */
    public BlockEntry prepared(int operation) {
        @Nullable BlockEntry[] entries = prepared;
        BlockEntry entry = entries == null ? null : entries[operation];
        if (entry == null) {
            throw new IllegalStateException("operation " + operation + " was not prepared");
        }
        return entry;
    }

    /** Encodes and hashes one entry. */
    public static BlockEntry entry(
            int kind,
            byte[] author,
            TableName table,
            byte[] key,
            byte[] value,
            byte[] salt,
            long expiresAt,
            boolean joined) {
        // A short frame has no digest. If its value changed between hashing and writing, the chain would break.
        byte[] stable =
                !joined && value.length <= BlockEntry.SHORT_VALUE_MAX ? Arrays.copyOf(value, value.length) : value;
        byte[] leaf = EntryLeaf.encode(kind, author, table, key, stable, salt, expiresAt, joined);
        byte[] hash = new byte[Hash.LENGTH];
        MerkleTree.leafHash(leaf, 0, leaf.length, hash, 0);
        return new BlockEntry(leaf, hash, new StoredValue(stable, salt));
    }
}
