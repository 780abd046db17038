package io.blockdb.system.cluster;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks that transactions were strictly serializable. The ledger says in which order they took effect. In that order, each
 * must have read what the earlier ones had written, and none may come before one that had ended when it began.
 */
final class TransactionHistory {
    private final Map<String, String> initial;
    private final List<Committed> committed = new ArrayList<>();

    /**
     * A committed transaction that wrote something.
     *
     * @param sequence sequence of its outcome in {@code _tx}
     * @param begun when it began, in nanoseconds
     * @param ended when its client knew that it was committed
     * @param reads what it read, without its own writes
     */
    record Committed(long sequence, long begun, long ended, Map<String, String> reads, Map<String, String> writes) {}

    /** @param initial what the keys hold at first */
    TransactionHistory(Map<String, String> initial) {
        this.initial = initial;
    }

    synchronized void add(Committed transaction) {
        committed.add(transaction);
    }

    synchronized int size() {
        return committed.size();
    }

    /**
     * As {@link #problem}, where no ledger gives the order. No value may be written twice, and a transaction must read what
     * it overwrites. Then any transaction that can come next may be taken.
     */
    synchronized @Nullable String problemInAnyOrder() {
        List<Committed> left = new ArrayList<>(committed);
        Map<String, String> now = new HashMap<>(initial);
        while (!left.isEmpty()) {
            long firstEnd = left.stream().mapToLong(Committed::ended).min().orElseThrow();
            List<Committed> begun =
                    left.stream().filter(each -> each.begun() <= firstEnd).toList();
            Optional<Committed> next = begun.stream()
                    .filter(each -> now.entrySet().containsAll(each.reads().entrySet()))
                    .filter(each -> each.writes().keySet().stream()
                            .allMatch(key -> left.stream()
                                            .filter(other -> now.get(key)
                                                    .equals(other.reads().get(key)))
                                            .count()
                                    == 1))
                    .findFirst();
            if (next.isEmpty()) {
                return "after " + now + ", none of these can come next: " + begun;
            }
            now.putAll(next.get().writes());
            left.remove(next.get());
        }
        return null;
    }

    /** Returns what is wrong, or null. */
    synchronized @Nullable String problem() {
        List<Committed> order = new ArrayList<>(committed);
        order.sort(Comparator.comparingLong(Committed::sequence));
        Map<String, String> now = new HashMap<>(initial);
        for (Committed each : order) {
            for (Map.Entry<String, String> read : each.reads().entrySet()) {
                if (!read.getValue().equals(now.get(read.getKey()))) {
                    return each + " read '" + read.getValue() + "' where the earlier ones had left '"
                            + now.get(read.getKey()) + "'";
                }
            }
            now.putAll(each.writes());
        }
        long firstEnd = Long.MAX_VALUE;
        for (int i = order.size() - 1; i >= 0; i--) {
            if (firstEnd < order.get(i).begun()) {
                return order.get(i) + " came before one that had ended already";
            }
            firstEnd = Math.min(firstEnd, order.get(i).ended());
        }
        return null;
    }
}
