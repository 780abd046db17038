package io.blockdb.evidence;

import io.blockdb.proof.StateTree;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.stream.Stream;

/**
 * A key, or key prefix, of another record that an evidence file discloses. A state proof shows the neighbours of the
 * queried keys, and the separators on the search path to them.
 *
 * @param key the key or its prefix
 * @param whole whether {@code key} is a complete key
 */
public record RevealedKey(byte[] key, boolean whole) {
    /**
     * Decodes the escaped key, or key prefix, at the start of a leaf's sort key or an interior node's separator in a
     * state proof.
     */
    static RevealedKey in(byte[] text) {
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        int end = Math.min(text.length, StateTree.ESCAPED_MAX);
        for (int at = 0; at < end; at += text[at] == 0 ? 2 : 1) {
            if (text[at] == 0 && (at + 1 == end || text[at + 1] == 0)) {
                return new RevealedKey(key.toByteArray(), at + 1 < end);
            }
            key.write(text[at]);
        }
        return new RevealedKey(key.toByteArray(), false);
    }

    /**
     * Returns, in key order, the disclosed keys that reveal something beyond the selection. Omits duplicates, and
     * prefixes of the selection or of other disclosed keys.
     */
    static List<RevealedKey> outside(EvidenceSelection selection, List<RevealedKey> shown) {
        return distinct(
                shown.stream().filter(each -> !selection.range().contains(each.key) && !each.mayBe(selection.key())));
    }

    /**
     * Returns, in key order, the disclosed keys that reveal something beyond the selected keys. Omits duplicates, and
     * prefixes of selected or other disclosed keys.
     */
    static List<RevealedKey> outside(NavigableSet<byte[]> selected, List<RevealedKey> shown) {
        return distinct(shown.stream()
                .filter(each -> Stream.ofNullable(selected.ceiling(each.key)).noneMatch(each::mayBe)));
    }

    private static List<RevealedKey> distinct(Stream<RevealedKey> keys) {
        List<RevealedKey> others = new ArrayList<>();
        for (RevealedKey next : keys.sorted(Comparator.comparing(RevealedKey::key, Arrays::compareUnsigned)
                        .thenComparing(RevealedKey::whole))
                .toList()) {
            if (!others.isEmpty() && others.get(others.size() - 1).mayBe(next.key)) {
                others.remove(others.size() - 1);
            }
            others.add(next);
        }
        return others;
    }

    private boolean mayBe(byte[] other) {
        int differs = Arrays.mismatch(key, other);
        return differs < 0 || (!whole && differs == key.length);
    }
}
