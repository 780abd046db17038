package io.blockdb.raft.rules;

import java.util.Comparator;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;

/** An entry of a Raft log. Of two logs, a voter prefers the one whose last entry is greater. */
record Entry(long term, long index) implements Comparable<Entry> {
    private static final Comparator<Entry> ORDER =
            Comparator.comparingLong(Entry::term).thenComparingLong(Entry::index);

    static Entry of(LogEntryProto entry) {
        return new Entry(entry.getTerm(), entry.getIndex());
    }

    static Entry of(TermIndexProto entry) {
        return new Entry(entry.getTerm(), entry.getIndex());
    }

    @Override
    public int compareTo(Entry other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return "(term " + term + ", index " + index + ")";
    }
}
