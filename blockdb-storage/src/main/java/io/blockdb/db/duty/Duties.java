package io.blockdb.db.duty;

import io.blockdb.db.DutyStatus;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The registry of the background tasks ({@link Duty}) of a database or a server. Health checks, metrics and
 * {@code doctor} report on the tasks in it.
 *
 * <p>Threading: thread-safe.
 */
public final class Duties {
    private final List<Duty> all = new CopyOnWriteArrayList<>();

    /** Registers a background task, and returns it. This does not start it. */
    public synchronized Duty add(Duty duty) {
        if (all.stream().anyMatch(each -> each.name().equals(duty.name()))) {
            throw new IllegalArgumentException("there is a duty '" + duty.name() + "' already: choose another name");
        }
        all.add(duty);
        return duty;
    }

    /** Returns the status of each background task, in registration order. Never waits for a running step. */
    public List<DutyStatus> status() {
        return all.stream().map(Duty::status).toList();
    }

    /**
     * Returns the first {@link Duty#problem} among the background tasks with the given names, or null if none has one.
     */
    public @Nullable String problemOf(Set<String> names) {
        return all.stream()
                .filter(duty -> names.contains(duty.name()))
                .map(Duty::problem)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /**
     * Stops all background tasks except those marked with {@link Duty#stoppedByOwner}, and waits for their running
     * steps.
     */
    public void stop() {
        List<Duty> stopping =
                all.stream().filter(duty -> !duty.isStoppedByOwner()).toList();
        stopping.forEach(Duty::cancel);
        stopping.forEach(Duty::stop);
    }

    /** Cancels all background tasks, without waiting for or interrupting their running steps. */
    public void cancel() {
        all.forEach(Duty::cancel);
    }

    /** Cancels all background tasks, and interrupts their running steps without waiting for them. */
    public void interrupt() {
        all.forEach(Duty::interrupt);
    }
}
