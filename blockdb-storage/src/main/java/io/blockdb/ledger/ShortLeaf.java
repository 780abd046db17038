package io.blockdb.ledger;

import io.blockdb.base.Hash;
import io.blockdb.proof.EntryLeaf;

/**
 * Converts between the leaf data of an entry (LEDGER.md, section Entry) and what a short frame keeps of it. The
 * <i>names</i> are author, table and key. The <i>shape</i> is the kind and the lengths of the names, one byte each.
 */
final class ShortLeaf {

    /** Offset of the names in leaf data. */
    static final int NAMES = EntryLeaf.FIXED - Hash.LENGTH;

    private static final int KIND = 1;
    private static final int EXPIRES_AT = 16;

    /** Offsets of the lowest bytes of the lengths. */
    private static final int AUTHOR_LENGTH = 5;

    private static final int TABLE_LENGTH = 7;
    private static final int KEY_LENGTH = 11;
    private static final int VALUE_LENGTH = 15;

    private ShortLeaf() {}

    /** Whether the entry has no salt, no flag and no expiry, and each of its lengths fits into one byte. */
    static boolean fits(byte[] leaf) {
        return (SegmentFormat.getLong(leaf, 0) & 0xff00_ffff_ff00_ff00L) == (long) EntryLeaf.FORMAT << 56
                && (leaf[KIND] == EntryLeaf.KIND_PUT || leaf[KIND] == EntryLeaf.KIND_DELETE)
                && (SegmentFormat.getLong(leaf, Long.BYTES) & 0xffff_ff00_ffff_ff00L) == 0
                && SegmentFormat.getLong(leaf, EXPIRES_AT) == 0;
    }

    /** The shape of an entry that {@link #fits}. */
    static int shape(byte[] leaf) {
        return leaf[KIND] << 24
                | (leaf[AUTHOR_LENGTH] & 0xff) << 16
                | (leaf[TABLE_LENGTH] & 0xff) << 8
                | (leaf[KEY_LENGTH] & 0xff);
    }

    /** Completes leaf data that has only its names and zeros. The value must follow it in the array. */
    static void complete(byte[] array, int at, int length, int shape, int valueLength) {
        array[at] = EntryLeaf.FORMAT;
        array[at + KIND] = (byte) (shape >>> 24);
        array[at + AUTHOR_LENGTH] = (byte) (shape >>> 16);
        array[at + TABLE_LENGTH] = (byte) (shape >>> 8);
        array[at + KEY_LENGTH] = (byte) shape;
        array[at + VALUE_LENGTH] = (byte) valueLength;
        EntryLeaf.digest(array, at + length, valueLength, array, at + length - Hash.LENGTH);
    }
}
