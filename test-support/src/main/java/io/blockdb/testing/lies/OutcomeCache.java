package io.blockdb.testing.lies;

import io.blockdb.testing.lies.RoundTrip.Reply;
import io.blockdb.testing.lies.RoundTrip.Request;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The outcomes of one read by new clients, in a tree of the answers that they got. Many lies differ in their making, and
 * give the same bytes. A client need hear only one of them.
 *
 * @param <T> an outcome
 */
public final class OutcomeCache<T> {
    private final Map<Reply, OutcomeCache<T>> after = new HashMap<>();
    private @Nullable Request next;
    private @Nullable T outcome;

    /** The outcome of a call whose requests all got the answers that this responder gives; else null. */
    public @Nullable T find(Responder responder) throws IOException {
        OutcomeCache<T> node = this;
        while (node != null && node.next != null) {
            node = node.after.get(responder.answer(node.next));
        }
        return node == null ? null : node.outcome;
    }

    /** Keeps an outcome, unless its call has changed something, or has asked in another order than an earlier one. */
    public void add(List<RoundTrip> exchanges, T result) {
        if (!exchanges.stream().allMatch(each -> each.request().isGet())) {
            return;
        }
        OutcomeCache<T> node = this;
        for (RoundTrip each : exchanges) {
            if (node.outcome != null
                    || (node.next != null
                            && !node.next.target().equals(each.request().target()))) {
                return;
            }
            node.next = each.request();
            node = node.after.computeIfAbsent(each.reply(), reply -> new OutcomeCache<>());
        }
        node.outcome = result;
    }
}
