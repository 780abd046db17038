package io.blockdb.raft.calls;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import java.util.List;

/**
 * States how a server is trying to enter a cluster. A server reads its peers' intents before forming a cluster, and a
 * leader reads a server's intent before adding that server. Later releases may add cases.
 */
public sealed interface MemberIntent {
    /**
     * The server is already a member, or is waiting for something else. Other servers must neither form a cluster
     * without this server nor add it again.
     */
    record None() implements MemberIntent {}

    /** The server has chosen the named server to form the cluster, and waits for that. */
    record AwaitsFounder(String nodeId) implements MemberIntent {}

    /** The server only joins existing clusters, and none of the servers at its configured addresses has one yet. */
    record AwaitsCluster(List<String> raftAddresses) implements MemberIntent {}

    /** The server has created its Raft group locally, and asks the leader to add it. */
    record AsksToBeAdded() implements MemberIntent {}

    /** Writes this intent with a length prefix, so that a reader can skip an unknown case. */
    default void writeTo(ByteWriter out) {
        ByteWriter value = new ByteWriter(64);
        WireCodec.write(value, MemberIntent.class, this);
        out.sized(value.toBytes());
    }

    /** Reads an intent. An unknown case, from a later release, is returned as {@link None}. */
    static MemberIntent readFrom(ByteReader in) throws CorruptionException {
        byte[] value = in.sized();
        try {
            Object read = WireCodec.read(new ByteReader("a member", 0, value, 0, value.length), MemberIntent.class);
            return read instanceof MemberIntent intent ? intent : new None();
        } catch (CorruptionException unknownCase) {
            return new None();
        }
    }
}
