package io.blockdb.raft.calls;

import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.util.List;

/**
 * The English messages that releases up to 0.4.0 parse to make decisions. Such members also parse the messages of this
 * release, so the wording must never change. This release sends a structured value alongside a message, and parses the
 * message only if that value is missing.
 */
public final class ReleasedTexts {
    /** The start of the status message of a server whose intent is {@link MemberIntent.AsksToBeAdded}. */
    public static final String ASKS_TO_BE_ADDED = "waiting to be added to the cluster";

    private static final String BEFORE_FOUNDER = "waiting for ";
    private static final String AFTER_FOUNDER = " to form the cluster";
    private static final String AFTER_ADDRESSES = " does not belong to a cluster yet";
    private static final String BEFORE_SHARD = "the member does not hold shard ";
    private static final String BEFORE_CALL = "the member does not serve ";

    private ReleasedTexts() {}

    /** Returns the start of the status message of a server whose intent is {@link MemberIntent.AwaitsFounder}. */
    public static String awaitsFounder(String nodeId) {
        return BEFORE_FOUNDER + nodeId + AFTER_FOUNDER;
    }

    /** Returns the start of the status message of a server whose intent is {@link MemberIntent.AwaitsCluster}. */
    public static String awaitsCluster(List<String> raftAddresses) {
        return String.join(", ", raftAddresses) + AFTER_ADDRESSES;
    }

    /** Parses the intent from the status message of a server that sent no structured intent. */
    public static MemberIntent intentOf(String problem) {
        if (problem.startsWith(ASKS_TO_BE_ADDED)) {
            return new MemberIntent.AsksToBeAdded();
        }
        int founderEnd = problem.indexOf(AFTER_FOUNDER, BEFORE_FOUNDER.length());
        if (problem.startsWith(BEFORE_FOUNDER) && founderEnd >= 0) {
            return new MemberIntent.AwaitsFounder(problem.substring(BEFORE_FOUNDER.length(), founderEnd));
        }
        int addressesEnd = problem.indexOf(AFTER_ADDRESSES);
        return addressesEnd > 0
                ? new MemberIntent.AwaitsCluster(
                        List.of(problem.substring(0, addressesEnd).split(", ", -1)))
                : new MemberIntent.None();
    }

    /** Returns the message that rejects a call for a shard of which this server has no replica. */
    static String notHeld(int shard) {
        return BEFORE_SHARD + shard;
    }

    static boolean saysNotHeld(IOException failure) {
        return String.valueOf(failure.getMessage()).startsWith(BEFORE_SHARD);
    }

    /** Returns the message that rejects one of the {@link Calls} that this server does not implement. */
    static String unknownCall(String name) {
        return BEFORE_CALL + name;
    }

    /**
     * Returns whether a member rejected a call because its release does not implement it. Only an older member responds
     * that way.
     *
     * @param call the wire names of the interface and method, such as {@code Source.breaks}
     */
    public static boolean saysUnknownCall(NotServedException refusal, String call) {
        return String.valueOf(refusal.getMessage()).contains(unknownCall(call + " of shard "));
    }
}
