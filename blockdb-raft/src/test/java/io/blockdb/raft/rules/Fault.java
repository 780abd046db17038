package io.blockdb.raft.rules;

import static io.blockdb.raft.rules.Event.Kind.ACCEPTED;
import static io.blockdb.raft.rules.Event.Kind.ENTRIES;
import static io.blockdb.raft.rules.Event.Kind.FILE;
import static io.blockdb.raft.rules.Event.Kind.MESSAGE;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** What goes wrong just before an {@link Event}, such as {@code hold:log-sync@f1#2}. */
record Fault(Type type, String event) {
    /** What goes wrong. */
    enum Type {
        /** The message or the operation waits until the timeouts of the members are over. */
        HOLD,
        /** The message vanishes, and its call goes on. */
        LOSE,
        /** The call breaks off. */
        BREAK,
        /** The member reaches nobody until the faults end. */
        CUT,
        /** The operation fails. The member loses its power when the faults end. */
        FAIL,
        /** The member's process ends, and stays down as long as the others are a majority. */
        KILL,
        /** The same for the member at the other end of the call. */
        KILL_PEER,
        /** The member's process ends and starts again. What was not synced is still there. */
        RESTART,
        /** The member loses what was not synced, and starts again. */
        POWER,
        /** The same for all members. */
        BLACKOUT;

        boolean fits(Event.Kind kind) {
            return switch (this) {
                case HOLD -> true;
                case LOSE -> kind == ENTRIES;
                case BREAK, CUT, KILL_PEER -> kind == ENTRIES || kind == MESSAGE;
                case FAIL -> kind == FILE;
                case KILL, RESTART, POWER, BLACKOUT -> kind != ACCEPTED;
            };
        }
    }

    /** All that can strike at an event. */
    static List<Fault> at(Event event) {
        return Arrays.stream(Type.values())
                .filter(type -> type.fits(event.kind()))
                .map(type -> new Fault(type, event.toString()))
                .toList();
    }

    static Fault parse(String text) {
        String[] parts = text.split(":", 2);
        return new Fault(Type.valueOf(parts[0].toUpperCase(Locale.ROOT).replace('-', '_')), parts[1]);
    }

    @Override
    public String toString() {
        return type.name().toLowerCase(Locale.ROOT).replace('_', '-') + ":" + event;
    }
}
