package io.blockdb.raft.calls;

import java.util.Objects;
import org.apache.ratis.thirdparty.io.grpc.Metadata;

/**
 * Who a call between members is meant for. An address is not enough, because another server may have it by now. The
 * receiver refuses a call that is not its own.
 *
 * <p>A part that one side does not know is empty and matches everything: a server that has not joined yet has no
 * cluster, and an older release sends nothing.
 *
 * @param cluster id of the Raft group of shard 0, which changes with each {@code Generation}
 * @param ledger id of the ledger that the call is about
 * @param member the id in Raft
 */
public record RecipientId(String cluster, String ledger, String member) {
    public static final RecipientId UNKNOWN = new RecipientId("", "", "");

    private static final Metadata.Key<String> CLUSTER = key("blockdb-cluster");
    private static final Metadata.Key<String> LEDGER = key("blockdb-ledger");
    private static final Metadata.Key<String> MEMBER = key("blockdb-member");

    /** The id in Raft of the member that calls. An older release does not send it. */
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

    /** The headers that name a member of this cluster and ledger. */
    Metadata headersFor(String otherMember) {
        Metadata headers = new Metadata();
        headers.put(CLUSTER, cluster);
        headers.put(LEDGER, ledger);
        headers.put(MEMBER, otherMember);
        headers.put(CALLER, member);
        return headers;
    }

    /** Why this server is not the one that a call is meant for; empty if it is. */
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
