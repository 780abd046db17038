package io.blockdb.service;

import io.blockdb.base.TimeText;
import java.util.List;
import java.util.Locale;

/**
 * How the changes of one table and period have reached the ledger. Times are microseconds since the Unix epoch.
 *
 * @param source where the changes were made
 * @param loaded when the table's initial load ended, or its first change was relayed; otherwise 0. A period without a
 *     start begins there
 * @param reached the ledger has the source's changes up to this time, apart from the breaks. It is never after the
 *     period's end. 0 if there is no source, or no record of that time
 * @param breaks those that touch the period, by their beginning
 */
public record Recording(Source source, long loaded, long reached, List<Span> breaks) {
    /** A sentence for each break. */
    public List<String> warnings() {
        return breaks.stream().map(Span::sentence).distinct().toList();
    }

    /** The time of the last event at which a ledger may have lost blocks; 0 if the period has none. */
    public long lastLoss() {
        return breaks.stream()
                .filter(span -> span.kind.isLoss())
                .mapToLong(Span::noticed)
                .max()
                .orElse(0);
    }

    /** Where the changes of a table are made. */
    public enum Source {
        /** In the ledger itself. */
        DIRECT,
        /** In a database that a follower reads. */
        POSTGRESQL,
        /** In a database whose outbox a relay moves. */
        OUTBOX;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Why something may be missing. Records and files have the name in lower case. */
    public enum Kind {
        LOAD("the initial load was not complete"),
        GAP("the log of the source has a gap"),
        WAITING("the table waited, or was not followed"),
        LAG("changes from the source had not arrived"),
        UNCONFIRMED("nothing records how far the source was read"),
        RESTORED("the ledger was restored from a backup"),
        RECOVERED("the cluster was recovered without a majority"),
        REPAIRED("the end of the ledger was repaired from a backup"),
        CHOSEN("another history of the ledger was given up"),
        UNAUTHENTICATED("writes needed no authentication");

        private final String cause;

        Kind(String cause) {
            this.cause = cause;
        }

        private boolean isLoss() {
            return this == RESTORED || this == RECOVERED || this == REPAIRED || this == CHOSEN;
        }

        /** The reason in words. */
        public String cause() {
            return cause;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * A break. It has only times and a fixed word, so each reader of the table may see it.
     *
     * @param kind its reason
     * @param from the last time before it; 0 if it has no beginning
     * @param until its end; 0 if it lasts
     * @param noticed when the database learnt of it. An older answer cannot name it
     */
    public record Span(Kind kind, long from, long until, long noticed) {
        /** Whether it has no end yet. */
        public boolean lasts() {
            return until == 0;
        }

        /** The same break with an end. */
        public Span endedAt(long time) {
            return new Span(kind, from, Math.max(from + 1, time), noticed);
        }

        boolean touches(long start, long end) {
            return from < end && (lasts() || until > start);
        }

        /** The warning for people. */
        public String sentence() {
            return sentence("");
        }

        /** The times are rounded outwards to seconds. */
        String sentence(String place) {
            return (kind == Kind.UNAUTHENTICATED ? "Authors" : "Changes") + " may be missing"
                    + place
                    + (from == 0 ? "" : (lasts() ? " since " : " from ") + second(from))
                    + (lasts() ? "" : " until " + second(until + 999_999))
                    + ": " + kind.cause + ".";
        }

        private static String second(long micros) {
            return TimeText.of(micros - micros % 1_000_000);
        }
    }
}
