package io.blockdb.server;

import org.jspecify.annotations.Nullable;

/**
 * Handles SIGHUP. A signal that arrives before the action is set is remembered and handled then.
 *
 * <p>Threading: any thread.
 */
final class SighupHandler implements Runnable {
    private @Nullable Runnable action;
    private boolean waiting;

    /** Called when the signal arrives. */
    @Override
    public void run() {
        Runnable known;
        synchronized (this) {
            known = action;
            waiting = known == null;
        }
        if (known != null) {
            known.run();
        }
    }

    /** Sets the action for the signal, and runs it immediately if the signal arrived earlier. */
    void setAction(Runnable wanted) {
        boolean came;
        synchronized (this) {
            action = wanted;
            came = waiting;
            waiting = false;
        }
        if (came) {
            wanted.run();
        }
    }
}
