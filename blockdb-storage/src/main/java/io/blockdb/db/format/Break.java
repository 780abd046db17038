package io.blockdb.db.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TimeText;
import java.util.Locale;
import java.util.Map;

/**
 * A recording gap, which identifiers call a break: an event after which the ledger may lack changes or their authors.
 * {@link Kind#RESUMED} and {@link Kind#AUTHENTICATED} instead mark the end of such an event's effects. Each break is an
 * entry of {@code _breaks} (LEDGER.md, section Recording gaps). Times are in microseconds since the Unix epoch.
 *
 * @param blocks the number of blocks that preceded the event and survived it
 * @param since the timestamp of the last of those blocks; 0 for a compromised key
 * @param at when the event happened or was reported. For {@link Kind#CHOSEN}, the timestamp of the last block in one of
 *     the two histories
 * @param subject the id of a compromised key or, for {@link Kind#RESUMED}, the {@link #key} of the data loss; otherwise
 *     empty
 * @param root for a compromised key, the Merkle root of the last ledger tree for which the key is valid; otherwise
 *     empty
 * @param author the author of the entry; empty if the database itself wrote it
 */
public record Break(Kind kind, long blocks, long since, long at, String subject, String root, String author) {
    /** The kind of event that begins or ends a recording gap. The ledger stores the constant's name in lower case. */
    public enum Kind {
        RESTORED,
        /** A cluster was re-formed without a quorum of its former members. */
        RECOVERED,
        /** A repair replaced the end of the ledger with that of a backup. */
        REPAIRED,
        /** A divergent history was discarded. Shard 0 records this for all shards. */
        CHOSEN,
        /** An admin resumed age-based erasure, which had been paused after a possible data loss. */
        RESUMED,
        /** A server began to accept unauthenticated writes, although the ledger has principals. */
        UNAUTHENTICATED,
        /** A server requires authentication for writes again, which ends {@link #UNAUTHENTICATED}. */
        AUTHENTICATED,
        STOLEN_KEY;

        /**
         * Returns whether this kind of event may have lost blocks, and with them a legal hold or an extended retention
         * period.
         */
        public boolean isLoss() {
            return this == RESTORED || this == RECOVERED || this == REPAIRED || this == CHOSEN;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Validates the fields.
     *
     * @throws IllegalArgumentException if a number is negative, or the subject or root is invalid for the kind
     */
    public Break {
        SystemTables.checkText("subject", subject);
        SystemTables.checkText("root", root);
        if (blocks < 0 || since < 0 || at < 0) {
            throw new IllegalArgumentException("a break has a negative number");
        }
        boolean stolen = kind == Kind.STOLEN_KEY;
        if (subject.isEmpty() == (stolen || kind == Kind.RESUMED) || root.isEmpty() == stolen) {
            throw new IllegalArgumentException("the subject or the root does not fit the kind '" + kind + "'");
        }
    }

    /**
     * Returns a recording gap that begins at a point in the ledger.
     *
     * @param survived the end of the last block that the event did not affect
     * @param now the time of the event, in microseconds since the epoch
     */
    public static Break after(Kind kind, LedgerPoint survived, long now) {
        return new Break(kind, survived.blocks(), survived.timestamp(), now, "", "", "");
    }

    /**
     * Returns the record of a key compromise. The key stays valid only up to the ledger tree with the given size and
     * root. After a restore, the ledger may contain neither the key nor that tree.
     */
    public static Break stolenKey(String keyId, long treeSize, String root, long now, String author) {
        return new Break(Kind.STOLEN_KEY, treeSize, 0, now, keyId, root, author);
    }

    /** Returns the record of an admin's decision to resume age-based erasure after this data loss. */
    public Break resumed(long now, String admin) {
        return new Break(Kind.RESUMED, blocks, since, now, key(), "", admin);
    }

    /**
     * Returns the key in {@code _breaks}, which identifies the event so that it is recorded only once. Keys with the
     * prefix {@code ledger/} sort by the block at which the gap begins.
     */
    public String key() {
        return switch (kind) {
            case RESUMED -> "resumed/" + subject;
            case STOLEN_KEY -> String.format(Locale.ROOT, "key/%s/%016d", subject, blocks);
            default -> String.format(Locale.ROOT, "ledger/%016d/%016d/%s", blocks, at, kind);
        };
    }

    public byte[] keyBytes() {
        return key().getBytes(UTF_8);
    }

    /** Encodes this recording gap as a value of {@code _breaks}. */
    public byte[] value() {
        return SystemTables.json(out -> {
            out.writeStringField("kind", kind.toString());
            out.writeNumberField("blocks", blocks);
            out.writeNumberField("since", since);
            out.writeNumberField("at", at);
            if (!subject.isEmpty()) {
                out.writeStringField("subject", subject);
            }
            if (!root.isEmpty()) {
                out.writeStringField("root", root);
            }
        });
    }

    /** Parses a value of {@code _breaks}. The author is not part of the value, and must be supplied. */
    public static Break parse(byte[] value, String author) throws CorruptionException {
        Map<String, String> fields = SystemTables.parse(value);
        try {
            return new Break(
                    Kind.valueOf(fields.getOrDefault("kind", "").toUpperCase(Locale.ROOT)),
                    Long.parseLong(fields.getOrDefault("blocks", "")),
                    Long.parseLong(fields.getOrDefault("since", "")),
                    Long.parseLong(fields.getOrDefault("at", "")),
                    fields.getOrDefault("subject", ""),
                    fields.getOrDefault("root", ""),
                    author);
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(
                    SystemTables.BREAKS.toString(), 0, 0, "a break does not parse: " + e.getMessage(), e);
        }
    }

    /** Describes the event for users, without its author. */
    public String sentence() {
        String block = "block " + (blocks - 1);
        String missing = ". Changes after " + block + " of " + time(since) + " may be missing";
        String loss = " at " + time(at) + missing;
        return switch (kind) {
            case RESTORED -> "Restored the ledger from a backup" + loss;
            case RECOVERED -> "Recovered the cluster without a majority of its members" + loss;
            case REPAIRED -> "Repaired the end of the ledger from a backup" + loss;
            case CHOSEN -> "Gave up another history of the ledger" + missing;
            case RESUMED -> "Resumed the erasure of old values, which had waited because of the break after " + block;
            case UNAUTHENTICATED -> "Began to take writes without authentication, although the ledger has principals";
            case AUTHENTICATED -> "Required authentication for writes again";
            case STOLEN_KEY -> "Reported the signing key " + subject + " as stolen. It counts at most up to " + block;
        };
    }

    /** Describes the event for users, and names its shard if there is more than one. */
    public String sentence(int shard, int shards) {
        return sentence() + (shards > 1 ? " (shard " + shard + ")" : "");
    }

    private static String time(long micros) {
        return TimeText.of(micros - micros % 1_000_000);
    }
}
