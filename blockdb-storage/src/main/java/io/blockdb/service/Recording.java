package io.blockdb.service;

import io.blockdb.base.TimeText;
import java.util.List;
import java.util.Locale;

/**
 * Describes how completely the ledger has recorded one table's changes in a period: their source, the watermark and the
 * recording gaps. Times are in microseconds since the Unix epoch.
 *
 * @param source where the changes were originally made
 * @param loaded when the table's initial load ended, or its first change was relayed; 0 if neither has happened. A
 *     period without a start begins at this time
 * @param reached the watermark: the ledger has the source's changes up to this time, except for the gaps. It is never
 *     after the period's end. 0 if there is no external source, or no recorded watermark
 * @param breaks the recording gaps that overlap the period, sorted by start
 */
public record Recording(Source source, long loaded, long reached, List<Span> breaks) {
    /** Returns a warning sentence for each recording gap, without duplicates. */
    public List<String> warnings() {
        return breaks.stream().map(Span::sentence).distinct().toList();
    }

    /**
     * Returns the time of the latest event, such as a restore, in which a ledger may have lost blocks; 0 if the period
     * has none.
     */
    public long lastLoss() {
        return breaks.stream()
                .filter(span -> span.kind.isLoss())
                .mapToLong(Span::noticed)
                .max()
                .orElse(0);
    }

    /** The system in which a table's changes originate. */
    public enum Source {
        /** Clients write directly to the ledger. */
        DIRECT,
        /** The PostgreSQL connector captures the changes from another database. */
        POSTGRESQL,
        /** A relay moves the changes from an application's outbox table. */
        OUTBOX;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The cause of a recording gap. Stored records and files spell the constant's name in lower case. */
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

        /** Returns the cause as a clause for a warning message. */
        public String cause() {
            return cause;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * A recording gap: an interval in which changes or their authors may be missing. It contains only times, in
     * microseconds since the Unix epoch, and a fixed cause, so anyone who may read the table may see it.
     *
     * @param kind the cause of the gap
     * @param from the start of the gap, exclusive; 0 if it has no start
     * @param until the end of the gap; 0 if it is ongoing
     * @param noticed when the database detected the gap. A result produced earlier cannot mention it
     */
    public record Span(Kind kind, long from, long until, long noticed) {
        /** Returns whether this gap is still ongoing. */
        public boolean lasts() {
            return until == 0;
        }

        /**
         * Returns a copy of this gap that ends at {@code time}, but no earlier than one microsecond after its start.
         */
        public Span endedAt(long time) {
            return new Span(kind, from, Math.max(from + 1, time), noticed);
        }

        boolean touches(long start, long end) {
            return from < end && (lasts() || until > start);
        }

        /** Returns the warning that users see for this gap. */
        public String sentence() {
            return sentence("");
        }

        /**
         * Returns the warning for this gap, with its times rounded outwards to whole seconds.
         *
         * @param location a phrase such as {@code " in shard 2"}, or an empty string
         */
        String sentence(String location) {
            return (kind == Kind.UNAUTHENTICATED ? "Authors" : "Changes") + " may be missing"
                    + location
                    + (from == 0 ? "" : (lasts() ? " since " : " from ") + second(from))
                    + (lasts() ? "" : " until " + second(until + 999_999))
                    + ": " + kind.cause + ".";
        }

        private static String second(long micros) {
            return TimeText.of(micros - micros % 1_000_000);
        }
    }
}
