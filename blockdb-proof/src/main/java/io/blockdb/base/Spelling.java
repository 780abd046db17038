package io.blockdb.base;

import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Suggests corrections for misspelt words, by edit distance.
 *
 * @hidden
 */
@Internal
public final class Spelling {
    private Spelling() {}

    /**
     * Returns the known word that is closest to {@code word}, ignoring any suffix from {@code =} on. Returns null if
     * every candidate needs more than about one edit per three characters. Candidates of one or two characters are
     * never suggested.
     */
    public static @Nullable String nearest(String word, Collection<String> known) {
        String given = word.contains("=") ? word.substring(0, word.indexOf('=')) : word;
        String best = null;
        int bestEdits = 1 + Math.max(1, given.length() / 3);
        for (String candidate : known) {
            int edits = edits(given, candidate);
            if (edits < bestEdits && candidate.length() > 2) {
                best = candidate;
                bestEdits = edits;
            }
        }
        return best;
    }

    /**
     * Returns the edit distance between two words: the number of insertions, deletions, substitutions and adjacent
     * transpositions that turn one into the other (optimal string alignment).
     */
    public static int edits(String from, String to) {
        int[][] cost = new int[from.length() + 1][to.length() + 1];
        for (int i = 0; i <= from.length(); i++) {
            for (int j = 0; j <= to.length(); j++) {
                if (i == 0 || j == 0) {
                    cost[i][j] = i + j;
                    continue;
                }
                int changed = from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1;
                cost[i][j] = Math.min(cost[i - 1][j - 1] + changed, 1 + Math.min(cost[i - 1][j], cost[i][j - 1]));
                if (i > 1
                        && j > 1
                        && from.charAt(i - 1) == to.charAt(j - 2)
                        && from.charAt(i - 2) == to.charAt(j - 1)) {
                    cost[i][j] = Math.min(cost[i][j], cost[i - 2][j - 2] + 1);
                }
            }
        }
        return cost[from.length()][to.length()];
    }
}
