package io.blockdb.db.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TimeText;
import java.util.Locale;
import java.util.Map;

/**
 * An entry of {@code _breaks}: an event after which the ledger may lack changes or their authors, or the end of its
 * effects (LEDGER.md, section Recording gaps). Times are microseconds since the Unix epoch.
 *
 * @param blocks how many blocks came before the event and have survived it
 * @param since the time of the last of those blocks; 0 for a stolen key
 * @param at when the event happened or was reported; for two histories, the time of the last block of one
 * @param subject the id of a stolen key, or the key of the loss after which erasure was resumed; otherwise empty
 * @param root of the ledger tree where a stolen key ends; otherwise empty
 * @param author of the entry; empty for the database itself
 */
public record Break(Kind kind, long blocks, long since, long at, String subject, String root, String author) {
    /** What has happened. An entry has the name in lower case. */
    public enum Kind {
        RESTORED,
        /** A cluster was formed again without a majority of its former members. */
        RECOVERED,
        /** A repair has taken the end of the ledger from a copy. */
        REPAIRED,
        /** Another history was given up. Shard 0 records that for all shards. */
        CHOSEN,
        /** An admin has let the background erasure go on after a loss. */
        RESUMED,
        /** The ledger has principals, and a server takes writes without authentication from here on. */
        UNAUTHENTICATED,
        /** Ends {@link #UNAUTHENTICATED}. */
        AUTHENTICATED,
        STOLEN_KEY;

        /** Whether blocks may be lost, and with them a hold or a longer period. */
        public boolean isLoss() {
            return this == RESTORED || this == RECOVERED || this == REPAIRED || this == CHOSEN;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** @throws IllegalArgumentException if a field does not fit the kind */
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

    /** An event that concerns all that follows a point of the ledger. */
    public static Break after(Kind kind, LedgerPoint survived, long now) {
        return new Break(kind, survived.blocks(), survived.timestamp(), now, "", "", "");
    }

    /**
     * The theft of a key, which counts only up to a tree. After a restore, the ledger may lack the key and the tree.
     */
    public static Break stolenKey(String keyId, long treeSize, String root, long now, String author) {
        return new Break(Kind.STOLEN_KEY, treeSize, 0, now, keyId, root, author);
    }

    /** The decision that this loss no longer keeps the background erasure waiting. */
    public Break resumed(long now, String admin) {
        return new Break(Kind.RESUMED, blocks, since, now, key(), "", admin);
    }

    /** Identifies the event, which the ledger records once. The breaks of the whole ledger sort by their beginning. */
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

    /** The value of the entry. */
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

    /** Parses the value of an entry. */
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

    /** The event in words, without its author. */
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

    /** The same, with its shard if there are several. */
    public String sentence(int shard, int shards) {
        return sentence() + (shards > 1 ? " (shard " + shard + ")" : "");
    }

    private static String time(long micros) {
        return TimeText.of(micros - micros % 1_000_000);
    }
}
