package io.blockdb.raft.rules;

import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.Deque;

/** The newest things that have happened in a cluster, for the report of a violation. */
final class Trace {
    private static final int LINES_MAX = 5_000;

    private final Deque<String> lines = new ArrayDeque<>();

    synchronized void add(String line) {
        if (lines.size() == LINES_MAX) {
            lines.removeFirst();
        }
        lines.addLast(LocalTime.now(ZoneOffset.UTC) + " " + line);
    }

    @Override
    public synchronized String toString() {
        return String.join("\n", lines);
    }
}
