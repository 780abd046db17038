package io.blockdb.db.signing;

import io.blockdb.db.LedgerKey;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the other members of a cluster have said about their private keys. This decides which keys are lost.
 *
 * <p>The name in a key's entry does not say who has the key: a directory may have been copied, restored or given to
 * another member. So a key is lost only if every member has answered, and none has it.
 *
 * @param others the other members; empty for a database that runs alone
 */
public record KeyCensus(List<Member> others) {
    /**
     * The answer of one member.
     *
     * @param held the ids of the active keys whose private side it has; null if that is not known
     * @param signs whether it can sign with a key that verifiers can follow
     */
    public record Member(String name, @Nullable Set<String> held, boolean signs) {}

    public KeyCensus {
        others = List.copyOf(others);
    }

    /** The name of another member that can sign, and so can introduce a new key. Null if there is none. */
    public @Nullable String signer() {
        return others.stream()
                .filter(Member::signs)
                .map(Member::name)
                .findFirst()
                .orElse(null);
    }

    /** The members that may have any key, because they have not answered. */
    List<String> silent() {
        return others.stream()
                .filter(member -> member.held() == null)
                .map(Member::name)
                .toList();
    }

    /** The other members that have the private side of a key. */
    public List<String> holders(LedgerKey key) {
        return others.stream()
                .filter(member -> member.held() != null
                        && member.held().contains(key.key().keyId()))
                .map(Member::name)
                .toList();
    }

    /**
     * The keys that may be retired without an operator. None may while no member can sign: they are then the last keys
     * that verifiers can know, and somebody may still put one back.
     *
     * @param missing active keys whose private side this member does not have
     * @param signsHere whether this member can sign
     */
    public List<LedgerKey> lost(List<LedgerKey> missing, boolean signsHere) {
        return silent().isEmpty() && (signsHere || signer() != null)
                ? missing.stream().filter(key -> holders(key).isEmpty()).toList()
                : List.of();
    }
}
