package io.blockdb.proof;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import java.util.Arrays;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The query that a state proof must answer: a key, a key's history, a prefix or a range (LEDGER.md, section State
 * proofs). A verifier takes the query from its caller, never from the proof.
 *
 * <p>Immutable. The arrays are not copied and must not be changed.
 */
public final class StateQuestion {
    /** The kinds of query that a state proof can answer. */
    public enum Kind {
        /** Selects the newest revision of a key, or proves that the key has none. */
        KEY,
        /** Selects all revisions of a key. */
        HISTORY,
        /** Selects the newest revision of each key with a prefix. */
        PREFIX,
        /** Selects the newest revision of each key in a range. */
        RANGE
    }

    private final Kind kind;
    private final boolean everyRevision;
    private final TableName table;
    private final byte[] key;
    private final byte @Nullable [] end;
    private final byte @Nullable [] cursor;
    private final OptionalLong at;
    private final long atLeast;
    private final byte[] low;
    private final byte[] high;

    private StateQuestion(
            Kind kind,
            boolean everyRevision,
            TableName table,
            byte[] key,
            byte @Nullable [] end,
            byte @Nullable [] cursor,
            OptionalLong at,
            long atLeast) {
        this.kind = kind;
        this.everyRevision = everyRevision;
        this.table = table;
        this.key = key;
        this.end = end;
        this.cursor = cursor;
        this.at = at;
        this.atLeast = atLeast;
        byte[] first = isAboutOneKey() ? label(key) : bound(key);
        this.high = kind != Kind.RANGE ? StateTree.pastAll(first) : end == null ? StateTree.TOP : bound(end);
        this.low = cursor == null ? first : cursor;
        if (cursor != null && !isCursor(cursor, first)) {
            throw new IllegalArgumentException(
                    "the cursor does not belong to this question: give the 'next' of the previous page");
        }
    }

    private static StateQuestion of(Kind kind, TableName table, byte[] key, byte @Nullable [] end) {
        return new StateQuestion(kind, kind == Kind.HISTORY, table, key, end, null, OptionalLong.empty(), 0);
    }

    /** Creates a query for the newest revision of a key. */
    public static StateQuestion key(TableName table, byte[] key) {
        return of(Kind.KEY, table, key, null);
    }

    /** Creates a query for all revisions of a key. */
    public static StateQuestion history(TableName table, byte[] key) {
        return of(Kind.HISTORY, table, key, null);
    }

    /**
     * Creates a query for all keys with a prefix. The empty prefix selects the whole table.
     *
     * @throws IllegalArgumentException if the prefix has more than 200 bytes, where a zero byte counts twice
     */
    public static StateQuestion prefix(TableName table, byte[] prefix) {
        return of(Kind.PREFIX, table, prefix, null);
    }

    /**
     * Creates a query for all keys from {@code from} (inclusive) to {@code to} (exclusive).
     *
     * @param to the exclusive upper bound, or null for the end of the table
     * @throws IllegalArgumentException if a bound has more than 200 bytes, where a zero byte counts twice
     */
    public static StateQuestion range(TableName table, byte[] from, byte @Nullable [] to) {
        return of(Kind.RANGE, table, from, to);
    }

    /**
     * Creates a query for all revisions of all keys with a prefix. Only evidence files use this query; no HTTP route
     * serves it.
     *
     * @hidden
     */
    @Internal
    public static StateQuestion histories(TableName table, byte[] prefix) {
        return new StateQuestion(Kind.PREFIX, true, table, prefix, null, null, OptionalLong.empty(), 0);
    }

    /**
     * Returns whether the query selects all revisions of each key, rather than only the newest.
     *
     * @hidden
     */
    @Internal
    public boolean wantsEveryRevision() {
        return everyRevision;
    }

    private static byte[] label(byte[] key) {
        if (key.length < 1 || key.length > EntryLeaf.KEY_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "a key has 1 to " + EntryLeaf.KEY_LENGTH_MAX + " bytes, this one has " + key.length);
        }
        return StateTree.label(key);
    }

    private static byte[] bound(byte[] key) {
        byte[] escaped = StateTree.escape(key, StateTree.ESCAPED_MAX + 1);
        if (escaped.length > StateTree.ESCAPED_MAX) {
            throw new IllegalArgumentException("a prefix or bound of a proved list has at most " + StateTree.ESCAPED_MAX
                    + " bytes, where a zero byte counts twice; this one has " + key.length + ": use a shorter one");
        }
        return escaped;
    }

    private static long checked(long blocks) {
        if (blocks < 0 || blocks > EntryLeaf.NUMBER_MAX) {
            throw new IllegalArgumentException("a number of blocks is 0 to 2^53 - 1, not " + blocks);
        }
        return blocks;
    }

    /** Returns a copy of this query for the snapshot after the given number of blocks, which is a height plus one. */
    public StateQuestion at(long blocks) {
        return new StateQuestion(
                kind, everyRevision, table, key, end, cursor, OptionalLong.of(checked(blocks)), atLeast);
    }

    /** Returns the block count of the queried snapshot. Empty means the latest state that the signers confirm. */
    public OptionalLong at() {
        return at;
    }

    /**
     * Returns a copy of this query that rejects a stale result: one that reflects fewer than the given number of
     * blocks. Use it, for example, to read your own last write.
     */
    public StateQuestion atLeast(long blocks) {
        return new StateQuestion(kind, everyRevision, table, key, end, cursor, at, checked(blocks));
    }

    /** Returns the minimum number of blocks that the result must reflect, or 0 if any result is fresh enough. */
    public long atLeast() {
        return atLeast;
    }

    /**
     * Returns the query for the page that begins at a cursor. Prefer {@link ProvedState#nextQuestion}, which also pins
     * the snapshot to that of the previous page.
     *
     * @param next {@link StateProof#next} of the previous page
     * @throws IllegalArgumentException if the cursor is not valid for this query
     */
    public StateQuestion from(byte[] next) {
        return new StateQuestion(kind, everyRevision, table, key, end, next, at, atLeast);
    }

    /** Returns whether {@code next} is a valid cursor at which the current page may end. */
    boolean mayEndAt(byte[] next) {
        return isCursor(next, low);
    }

    /**
     * Returns whether {@code next} is a well-formed cursor between {@code after} and the end of the query. Unless all
     * revisions are selected, a cursor must be just an encoded key ({@link StateTree#label}), so that pages break only
     * between keys. A break among a key's revisions would let an old revision pass as the newest.
     */
    private boolean isCursor(byte[] next, byte[] after) {
        int label = StateTree.labelLength(next);
        return label > 0
                && next.length == label + (everyRevision ? StateTree.PLACE_LENGTH : 0)
                && Arrays.compareUnsigned(after, next) < 0
                && Arrays.compareUnsigned(next, high) < 0;
    }

    /** Returns the kind of this query. */
    public Kind kind() {
        return kind;
    }

    /** Returns whether the query concerns a single key, so that one shard has the whole result. */
    public boolean isAboutOneKey() {
        return kind == Kind.KEY || kind == Kind.HISTORY;
    }

    /** Returns the queried table. */
    public TableName table() {
        return table;
    }

    /** Returns the queried key, the prefix, or the inclusive lower bound of the range. */
    public byte[] key() {
        return key;
    }

    /** Returns the exclusive upper bound of a range. Null if the range is unbounded, or the query is not a range. */
    public byte @Nullable [] end() {
        return end;
    }

    /** Returns the cursor at which the requested page begins, or null for the first page. */
    public byte @Nullable [] cursor() {
        return cursor;
    }

    /**
     * Returns the inclusive lower bound of the search, in the position order of LEDGER.md: by escaped key, then height,
     * then sequence.
     */
    public byte[] low() {
        return low;
    }

    /**
     * Returns the exclusive upper bound of the search, in the position order of LEDGER.md: by escaped key, then height,
     * then sequence.
     */
    public byte[] high() {
        return high;
    }
}
