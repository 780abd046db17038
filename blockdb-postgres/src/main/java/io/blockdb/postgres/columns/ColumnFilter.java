package io.blockdb.postgres.columns;

import java.util.BitSet;

/**
 * A column selection resolved for one row layout: which positions are omitted or recorded as unknown, and whether the
 * key is hashed. It applies to both the old and the new row of a change.
 */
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

    /** Returns whether the column at a position is excluded, so that the record has no field for it. */
    public boolean omits(int position) {
        return omitted.get(position);
    }

    /**
     * Returns whether the column at a position might be an excluded one. Its value is then recorded as unknown until a
     * table comparison reads it.
     */
    public boolean obscures(int position) {
        return obscured.get(position);
    }

    /** Returns the record key for the text of a row's key: the text itself, or its HMAC if keys are hashed. */
    public String key(String text) {
        return secret == HashSecret.NONE ? text : secret.hash(text);
    }

    /** Returns whether record keys could reveal an excluded column. If so, nothing of the rows may be written. */
    public boolean exposesKey() {
        return exposesKey;
    }
}
