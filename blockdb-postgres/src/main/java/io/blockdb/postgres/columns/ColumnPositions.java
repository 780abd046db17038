package io.blockdb.postgres.columns;

import java.util.Set;
import java.util.stream.IntStream;

/**
 * Computes the positions that a column can have in a row from the WAL, given the table's column numbers
 * ({@code attnum}) at an earlier and a later time.
 *
 * <p>A row's columns are ordered by number. PostgreSQL assigns numbers in increasing order, and never reuses a dropped
 * one. A row that has some column therefore also has every lower-numbered column that survives until the later time.
 * Only a column that was dropped in between may or may not be present, and so shifts the others.
 */
final class ColumnPositions {

    /**
     * For each column number n, how many of the columns 1 to n are certainly present in a row that has a column above
     * n.
     */
    private final int[] sure;

    /** For each column number n, how many of the columns 1 to n may be present in a row. */
    private final int[] possible;

    private final int lastEarlier;
    private final int width;

    /**
     * Prepares the computation for rows of one width.
     *
     * @param earlier the table's column numbers at a time before the row; empty if they are unknown
     * @param later the table's column numbers at a time after the row
     * @param last the highest column number assigned by the later time
     * @param width how many columns the row has
     */
    ColumnPositions(Set<Integer> earlier, Set<Integer> later, int last, int width) {
        this.width = width;
        lastEarlier = Math.min(last, earlier.stream().reduce(0, Math::max));
        sure = new int[last + 1];
        possible = new int[last + 1];
        for (int number = 1; number <= last; number++) {
            // A column below lastEarlier that is only in the later set used to be a generated column, which the WAL
            // omitted. The row may date from before or after that changed.
            boolean open = earlier.contains(number) || number > lastEarlier;
            sure[number] = sure[number - 1] + (open && later.contains(number) ? 1 : 0);
            possible[number] = possible[number - 1] + (open || later.contains(number) ? 1 : 0);
        }
    }

    /**
     * Returns the zero-based positions that the column with this number can have in the row, or none if it cannot be
     * present.
     */
    int[] of(int number) {
        if (possible[number] == possible[number - 1]) {
            return new int[0];
        }
        int fewestAfter = Math.max(0, sure[lastEarlier] - sure[number]);
        int mostAfter = possible[possible.length - 1] - possible[number];
        return IntStream.rangeClosed(
                        Math.max(sure[number - 1], width - 1 - mostAfter),
                        Math.min(possible[number - 1], width - 1 - fewestAfter))
                .toArray();
    }
}
