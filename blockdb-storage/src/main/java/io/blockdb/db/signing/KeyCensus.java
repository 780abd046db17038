package io.blockdb.db.signing;

import io.blockdb.db.LedgerKey;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The responses of the other cluster members to a query about which private keys they hold. It determines which keys
 * are lost.
 *
 * <p>The member name in a key's entry does not identify the holder, because a data directory may have been copied,
 * restored or given to another member. So a key is lost only if every member has responded, and none holds it.
 *
 * @param others the other members; empty for a standalone database
 */
public record KeyCensus(List<Member> others) {
    /**
     * One member's response.
     *
     * @param held the ids of the active keys whose private key the member holds; null if unknown
     * @param signs whether the member can sign, with a key that is the ledger's first or was endorsed by an older one
     */
    public record Member(String name, @Nullable Set<String> held, boolean signs) {}

    public KeyCensus {
        others = List.copyOf(others);
    }

    /** Returns the name of another member that can sign, and so can endorse a new key; null if there is none. */
    public @Nullable String signer() {
        return others.stream()
                .filter(Member::signs)
                .map(Member::name)
                .findFirst()
                .orElse(null);
    }

    /**
     * Returns the names of the members whose keys are unknown, usually because they did not respond. They may hold any
     * key.
     */
    List<String> silent() {
        return others.stream()
                .filter(member -> member.held() == null)
                .map(Member::name)
                .toList();
    }

    /** Returns the names of the other members that hold the private key of {@code key}. */
    public List<String> holders(LedgerKey key) {
        return others.stream()
                .filter(member -> member.held() != null
                        && member.held().contains(key.key().keyId()))
                .map(Member::name)
                .toList();
    }

    /**
     * Returns those {@code missing} keys that no member holds, and that may therefore be retired automatically. The
     * result is empty while any member's keys are unknown. It is also empty while no member can sign: the keys are then
     * the last ones that verifiers know, and an operator may still restore one.
     *
     * @param missing active keys whose private key this member does not hold
     * @param signsHere whether this member can sign
     */
    public List<LedgerKey> lost(List<LedgerKey> missing, boolean signsHere) {
        return silent().isEmpty() && (signsHere || signer() != null)
                ? missing.stream().filter(key -> holders(key).isEmpty()).toList()
                : List.of();
    }
}
