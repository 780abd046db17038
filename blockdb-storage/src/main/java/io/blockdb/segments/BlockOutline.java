package io.blockdb.segments;

import io.blockdb.proof.BlockHeader;
import java.util.List;

/**
 * A block's header and authors, which a compressed segment can supply without decompressing the block's entries.
 *
 * @param authors the authors of the block's entries, run-length encoded in order of sequence
 */
public record BlockOutline(BlockHeader header, List<Run> authors) {

    /** Consecutive entries with the same author, from sequence {@code first} (inclusive) to {@code end} (exclusive). */
    public record Run(long first, long end, String author) {}

    /** Returns the run that contains {@code sequence}, which must be an entry of this block. */
    public Run runOf(long sequence) {
        for (Run run : authors) {
            if (sequence < run.end) {
                return run;
            }
        }
        throw new IllegalArgumentException("block " + header.height() + " ends before sequence " + sequence);
    }
}
