package io.blockdb.db.duty;

import io.blockdb.db.DutyStatus;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The duties of a database or of a server. Health, metrics and {@code doctor} show what is in this list.
 *
 * <p>Threading: any thread.
 */
public final class Duties {
    private final List<Duty> all = new CopyOnWriteArrayList<>();

    /** Lists a duty, and returns it. It is off until it is started. */
    public synchronized Duty add(Duty duty) {
        if (all.stream().anyMatch(each -> each.name().equals(duty.name()))) {
            throw new IllegalArgumentException("there is a duty '" + duty.name() + "' already: choose another name");
        }
        all.add(duty);
        return duty;
    }

    /** How each duty is doing, in the order in which they were added. Waits for no step. */
    public List<DutyStatus> status() {
        return all.stream().map(Duty::status).toList();
    }

    /** The first {@link Duty#problem} of the duties with these names, or null. */
    public @Nullable String problemOf(Set<String> names) {
        return all.stream()
                .filter(duty -> names.contains(duty.name()))
                .map(Duty::problem)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /** Stops all duties but those that are {@link Duty#stoppedByOwner}, and waits for their current steps. */
    public void stop() {
        List<Duty> stopping =
                all.stream().filter(duty -> !duty.isStoppedByOwner()).toList();
        stopping.forEach(Duty::cancel);
        stopping.forEach(Duty::stop);
    }

    /** As {@link Duty#cancel} for all duties. */
    public void cancel() {
        all.forEach(Duty::cancel);
    }

    /** As {@link Duty#interrupt} for all duties. */
    public void interrupt() {
        all.forEach(Duty::interrupt);
    }
}
