package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.List;

/** Computes the differences between two lists from their longest common subsequence. */
public final class ListDiff {
    /**
     * The maximum product of the two lists' lengths, after their common prefix and suffix are removed. It bounds the
     * dynamic programming table.
     */
    private static final long PAIRS_MAX = 250_000;

    /**
     * A hunk of the diff: consecutive elements at {@code oldIndex} that were replaced by those at {@code newIndex}.
     * Either list may be empty.
     */
    public record Edit(int oldIndex, List<String> removed, int newIndex, List<String> added) {}

    private ListDiff() {}

    /**
     * Returns the edits that turn {@code before} into {@code after}, in order. The list is empty if they are equal, or
     * differ over too long a stretch.
     */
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
        // Each iteration skips a run of differing elements, and then one common element.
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

    /**
     * Returns the table whose cell {@code [i][j]} is the length of the longest common subsequence of the suffixes that
     * begin at i and j.
     */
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
