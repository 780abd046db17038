package io.blockdb.locks;

import io.blockdb.base.Internal;
import java.util.List;

/**
 * Thrown to the youngest transaction in a deadlock. Its lock request has been withdrawn, but it keeps its other locks
 * until it is rolled back. Retry it with the same age, so that it does not starve.
 */
public final class DeadlockException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * One transaction in a deadlock cycle. It waits for the next one in the list, and the last waits for the first.
     *
     * @param owner the transaction's name
     * @param target the key or range that it waits for
     */
    public record Member(String owner, LockTarget target) {}

    private final transient List<Member> cycle;

    DeadlockException(List<Member> cycle) {
        super(message(cycle));
        this.cycle = List.copyOf(cycle);
    }

    private DeadlockException(String message) {
        super(message);
        this.cycle = List.of();
    }

    /**
     * Creates the exception for a deadlock that another member of a cluster has detected.
     *
     * @hidden
     */
    @Internal
    public static DeadlockException ofOtherMember(String message) {
        return new DeadlockException(message);
    }

    /**
     * Returns the deadlock cycle, beginning with the transaction that gets this exception. The list is empty if another
     * member of a cluster detected the deadlock. The message always describes the cycle.
     */
    public List<Member> cycle() {
        return cycle;
    }

    private static String message(List<Member> cycle) {
        StringBuilder message = new StringBuilder("deadlock: ");
        for (int i = 0; i < cycle.size(); i++) {
            Member waiting = cycle.get(i);
            Member next = cycle.get((i + 1) % cycle.size());
            message.append(i == 0 ? "" : "; ")
                    .append(waiting.owner())
                    .append(" waits for ")
                    .append(next.owner())
                    .append(" to unlock ")
                    .append(waiting.target());
        }
        return message.toString();
    }
}
