package io.blockdb.segments;

import io.blockdb.proof.BlockHeader;
import java.util.List;

/**
 * What a packed file says about a block without unpacking its entries.
 *
 * @param authors of its entries, in order
 */
public record BlockOutline(BlockHeader header, List<Run> authors) {

    /** The entries from sequence {@code first} up to, but not including, {@code end}, which have the same author. */
    public record Run(long first, long end, String author) {}

    /** The run with an entry of this block. */
    public Run runOf(long sequence) {
        for (Run run : authors) {
            if (sequence < run.end) {
                return run;
            }
        }
        throw new IllegalArgumentException("block " + header.height() + " ends before sequence " + sequence);
    }
}
