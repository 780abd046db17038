package io.blockdb.postgres.records;

import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * The {@code notes} of a transaction record: the keys whose records need a caveat, such as a withheld, hashed or
 * unknown value, grouped by kind.
 */
public final class Notes {

    public enum Kind {
        WITHHELD("the row's value was erased, so its changes are not written"),
        HASHED("the row has over 4 MB, so hashes replace its largest columns"),
        INCOMPLETE("a value is long or may be an excluded one, so it stays unknown until a comparison reads the row"),
        DOUBTFUL("the row before a change is unknown, so the change is marked."
                + " REPLICA IDENTITY FULL on the table and its partitions avoids nearly all marks"),
        UPDATED_EVENT("an event was updated, and the ledger keeps its first value"),
        REUSED_EVENT_KEY(
                "the ledger has an earlier event under this key, so this one is under KEY%%2, KEY%%3 or the next"
                        + " free number"),
        POSSIBLY_OLD_EVENT("the row is recorded as a further event, but may be an old one that a migration or an update"
                + " has changed. The repair's record lists all such keys"),
        POSSIBLY_NEW_EVENT(
                "the row is not recorded, because it equals an event apart from added, dropped or moved columns."
                        + " If it is a new event, delete it and insert it again. The repair's record lists all such keys");

        public final String meaning;

        Kind(String meaning) {
            this.meaning = meaning;
        }
    }

    private final Map<Kind, Set<RowKey>> keys = new EnumMap<>(Kind.class);
    private int weight;

    public void add(Kind kind, RowKey key) {
        if (keys.computeIfAbsent(kind, unused -> new LinkedHashSet<>()).add(key)) {
            weight += key.weight();
        }
    }

    public Map<Kind, Set<RowKey>> keys() {
        return keys;
    }

    public int weight() {
        return weight;
    }

    public Notes copy() {
        Notes copy = new Notes();
        keys.forEach((kind, noted) -> noted.forEach(key -> copy.add(kind, key)));
        return copy;
    }
}
