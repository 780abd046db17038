package io.blockdb.postgres.columns;

import java.util.BitSet;

/** What may reach the ledger of rows that have one list of columns. It holds for old rows as for new ones. */
public final class ColumnFilter {

    public static final ColumnFilter NONE = new ColumnFilter(new BitSet(), new BitSet(), HashSecret.NONE, false);

    private final BitSet omitted;
    private final BitSet obscured;
    private final HashSecret secret;
    private final boolean exposesKey;

    ColumnFilter(BitSet omitted, BitSet obscured, HashSecret secret, boolean exposesKey) {
        this.omitted = omitted;
        this.obscured = obscured;
        this.secret = secret;
        this.exposesKey = exposesKey;
    }

    /** Whether the column at a position is left out. Its record has no such member. */
    public boolean omits(int position) {
        return omitted.get(position);
    }

    /**
     * Whether the column at a position may be one that is left out. Its value is unknown until a comparison reads it.
     */
    public boolean obscures(int position) {
        return obscured.get(position);
    }

    /** The key of a record, from the text of the row's key. */
    public String key(String text) {
        return secret == HashSecret.NONE ? text : secret.hash(text);
    }

    /** Whether keys would show a column that is left out. Then nothing of the rows may be written. */
    public boolean exposesKey() {
        return exposesKey;
    }
}
