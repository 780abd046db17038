package io.blockdb.raft.calls;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import java.util.List;

/**
 * How a server wants to get into a cluster. A founder reads it before it forms one, and a leader before it adds the
 * server. A later release may add cases.
 */
public sealed interface MemberIntent {
    /** It is a member, or waits for something else. So others neither form a cluster beside it nor add it again. */
    record None() implements MemberIntent {}

    /** It has chosen the server that is to form the cluster. */
    record AwaitsFounder(String nodeId) implements MemberIntent {}

    /** It only joins, and none of the servers that it was told to join has a cluster yet. */
    record AwaitsCluster(List<String> raftAddresses) implements MemberIntent {}

    /** It has entered a group, and asks the leader to add it. */
    record AsksToBeAdded() implements MemberIntent {}

    /** Writes it with its length, so that a reader can pass a case that it does not know. */
    default void writeTo(ByteWriter out) {
        ByteWriter value = new ByteWriter(64);
        WireCodec.write(value, MemberIntent.class, this);
        out.sized(value.toBytes());
    }

    /** A case of a later release reads as {@link None}. */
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
