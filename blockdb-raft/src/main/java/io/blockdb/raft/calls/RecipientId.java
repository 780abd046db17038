package io.blockdb.raft.calls;

import java.util.Objects;
import org.apache.ratis.thirdparty.io.grpc.Metadata;

/**
 * Identifies the intended recipient of a call between members. An address is not enough, because another server may
 * have taken it over. A server rejects calls meant for another recipient.
 *
 * <p>A component that either side does not know is empty, and matches anything: a server that has not joined yet has no
 * cluster, and older releases send no components.
 *
 * @param cluster the id of shard 0's Raft group, which changes with each {@code Generation}
 * @param ledger the id of the ledger that the call concerns
 * @param member the member's Raft id
 */
public record RecipientId(String cluster, String ledger, String member) {
    public static final RecipientId UNKNOWN = new RecipientId("", "", "");

    private static final Metadata.Key<String> CLUSTER = key("blockdb-cluster");
    private static final Metadata.Key<String> LEDGER = key("blockdb-ledger");
    private static final Metadata.Key<String> MEMBER = key("blockdb-member");

    /** The header with the calling member's Raft id. Older releases do not send it. */
    static final Metadata.Key<String> CALLER = key("blockdb-caller");

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    static RecipientId of(Metadata headers) {
        return new RecipientId(
                Objects.toString(headers.get(CLUSTER), ""),
                Objects.toString(headers.get(LEDGER), ""),
                Objects.toString(headers.get(MEMBER), ""));
    }

    /** Returns the headers for a call from this member to another member of the same cluster and ledger. */
    Metadata headersFor(String otherMember) {
        Metadata headers = new Metadata();
        headers.put(CLUSTER, cluster);
        headers.put(LEDGER, ledger);
        headers.put(MEMBER, otherMember);
        headers.put(CALLER, member);
        return headers;
    }

    /**
     * Describes how this identity differs from a call's intended recipient, or returns an empty string if it matches.
     */
    String difference(RecipientId wanted) {
        if (differ(ledger, wanted.ledger)) {
            return "it holds ledger " + ledger + ", not " + wanted.ledger;
        }
        if (differ(cluster, wanted.cluster)) {
            return "it belongs to cluster " + cluster + ", not to " + wanted.cluster;
        }
        return differ(member, wanted.member) ? "it is " + member + ", not " + wanted.member : "";
    }

    private static boolean differ(String own, String wanted) {
        return !own.isEmpty() && !wanted.isEmpty() && !own.equals(wanted);
    }
}
