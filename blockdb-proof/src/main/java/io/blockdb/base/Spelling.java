package io.blockdb.base;

import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Finds the known word that was probably meant.
 *
 * @hidden
 */
@Internal
public final class Spelling {
    private Spelling() {}

    /** The most similar known word, or null if it takes too many edits for the length of the word. */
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

    /** How many insertions, deletions, replacements and swaps of neighbours turn one word into the other. */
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
