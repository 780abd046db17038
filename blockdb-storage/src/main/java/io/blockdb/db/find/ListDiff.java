package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.List;

/** Finds where two lists differ, by their longest common subsequence. */
public final class ListDiff {
    /** The most pairs of elements that are compared. The equal elements at both ends do not count. */
    private static final long PAIRS_MAX = 250_000;

    /**
     * Neighbouring elements that were replaced by others, and the indexes at which both begin. One side may be empty.
     */
    public record Edit(int oldIndex, List<String> removed, int newIndex, List<String> added) {}

    private ListDiff() {}

    /** The edits in their order. None if the lists are equal, or differ over too long a stretch. */
    public static List<Edit> between(List<String> before, List<String> after) {
        int start = 0;
        int oldEnd = before.size();
        int newEnd = after.size();
        while (start < Math.min(oldEnd, newEnd) && before.get(start).equals(after.get(start))) {
            start++;
        }
        while (start < Math.min(oldEnd, newEnd) && before.get(oldEnd - 1).equals(after.get(newEnd - 1))) {
            oldEnd--;
            newEnd--;
        }
        return (long) (oldEnd - start) * (newEnd - start) > PAIRS_MAX
                ? List.of()
                : edits(before.subList(start, oldEnd), after.subList(start, newEnd), start);
    }

    private static List<Edit> edits(List<String> before, List<String> after, int offset) {
        int[][] common = commonLengths(before, after);
        List<Edit> edits = new ArrayList<>();
        // Each round passes the elements that differ, and then one that both lists have.
        for (int i = 0, j = 0; i < before.size() || j < after.size(); i++, j++) {
            int oldStart = i;
            int newStart = j;
            if (common[i][j] == 0) {
                i = before.size();
                j = after.size();
            }
            while (common[i][j] > 0 && !before.get(i).equals(after.get(j))) {
                if (common[i + 1][j] >= common[i][j + 1]) {
                    i++;
                } else {
                    j++;
                }
            }
            if (i > oldStart || j > newStart) {
                edits.add(new Edit(
                        offset + oldStart, before.subList(oldStart, i), offset + newStart, after.subList(newStart, j)));
            }
        }
        return edits;
    }

    /** For each two indexes, the length of the longest common subsequence from there on. */
    private static int[][] commonLengths(List<String> before, List<String> after) {
        int[][] common = new int[before.size() + 1][after.size() + 1];
        for (int i = before.size() - 1; i >= 0; i--) {
            for (int j = after.size() - 1; j >= 0; j--) {
                common[i][j] = before.get(i).equals(after.get(j))
                        ? common[i + 1][j + 1] + 1
                        : Math.max(common[i + 1][j], common[i][j + 1]);
            }
        }
        return common;
    }
}
