package io.blockdb.postgres.columns;

import java.util.Set;
import java.util.stream.IntStream;

/**
 * Where a column can be in a row of the log, given the table's columns at an earlier and at a later time.
 *
 * <p>A row has its columns in the order of their numbers. Numbers are given out in rising order, and a dropped one
 * never returns. So a row with some column also has each lower one that survives until the later time. Only a column
 * that was dropped in between may or may not be there, and so shifts the others.
 */
final class ColumnPositions {

    /** For each number, how many columns up to it are in every row that has a higher one. */
    private final int[] sure;

    /** For each number, how many columns up to it can be in a row. */
    private final int[] possible;

    private final int lastEarlier;
    private final int width;

    /**
     * @param earlier the numbers at the earlier time; empty if they are unknown
     * @param later the numbers at the later time
     * @param last the highest number that was given out by then
     * @param width how many columns the row has
     */
    ColumnPositions(Set<Integer> earlier, Set<Integer> later, int last, int width) {
        this.width = width;
        lastEarlier = Math.min(last, earlier.stream().reduce(0, Math::max));
        sure = new int[last + 1];
        possible = new int[last + 1];
        for (int number = 1; number <= last; number++) {
            // A column that only the later time has below lastEarlier was generated, and has joined the log in between.
            boolean open = earlier.contains(number) || number > lastEarlier;
            sure[number] = sure[number - 1] + (open && later.contains(number) ? 1 : 0);
            possible[number] = possible[number - 1] + (open || later.contains(number) ? 1 : 0);
        }
    }

    /** The positions that the column with a number can have, counted from 0. */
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
