package io.blockdb.db.erasure;

import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import io.blockdb.db.state.ReadView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.regex.Pattern;

/**
 * Builds the warnings that accompany an erasure when the ledger shows that the value may survive elsewhere: under other
 * keys, in an application's outbox, or in a predecessor database.
 */
public final class ErasureWarnings {
    private static final Pattern REDIS_TABLE = Pattern.compile("redis(-[0-9]{1,2})?");
    private static final int NAMED_MAX = 20;

    /**
     * The warning for every erasure in a Redis table. A {@code COPY} leaves no trace, so no search could rule out
     * copies.
     */
    private static final String OF_REDIS = "the Redis commands COPY, RENAME, APPEND and SETRANGE copy a value, and an"
            + " erasure neither reaches those copies nor finds them all. If your application uses these commands, erase"
            + " all revisions of each key that has had the value";

    /**
     * The table in which an outbox relay stores its deduplication markers. Its existence shows that an outbox writes to
     * this database.
     */
    private static final TableName OUTBOX_TABLE = TableName.of("blockdb_outbox");

    /**
     * The warning for every erasure in a database that an outbox writes to. It cannot be more specific, because the
     * pending rows are in the application's database, and a marker does not name the tables of its batch.
     */
    private static final String OF_OUTBOX =
            "an outbox writes to this database, and a row that still waits there may bring"
                    + " the value back. If it feeds this table, change the source, wait for the relay, and erase what has arrived";

    private ErasureWarnings() {}

    /** Returns whether a table's name is one in which the Redis protocol stores its keys. */
    public static boolean isOfRedis(TableName table) {
        return REDIS_TABLE.matcher(table.toString()).matches();
    }

    /**
     * Returns the warning that another key may have received the value through a {@code RENAME}.
     *
     * @param sequence the sequence of that key's entry with the value; -1 if unknown
     */
    public static String ofRenamed(byte[] key, long sequence) {
        return "the key " + KeyText.of(key) + " may have the value too, as after a RENAME. Look at "
                + (sequence < 0 ? "its history" : "its entry with sequence " + sequence) + ", and erase it there";
    }

    /**
     * Returns the warnings for erasing a key's values from sequence {@code first} to {@code last}, inclusive. The
     * search for renamed keys finds more if the values are not erased yet. A read error becomes a warning, so that it
     * cannot fail the erasure.
     */
    static List<String> of(ReadView view, TableName table, byte[] key, long first, long last) {
        List<String> warnings = new ArrayList<>();
        if (isOfRedis(table)) {
            try {
                SortedMap<Long, byte[]> found = new RenameSearch(view, table, key).from(first, last);
                found.entrySet().stream()
                        .limit(NAMED_MAX)
                        .forEach(entry -> warnings.add(ofRenamed(entry.getValue(), entry.getKey())));
                if (found.size() > NAMED_MAX) {
                    warnings.add("more entries may have the value. Erase these, and then repeat this erasure");
                }
            } catch (IOException e) {
                warnings.add("the search for renamed keys has failed: " + e.getMessage());
            }
            warnings.add(OF_REDIS);
        }
        if (view.state().catalog().declared().containsKey(OUTBOX_TABLE)) {
            warnings.add(OF_OUTBOX);
        }
        PredecessorReader.reminder(view, "erasure").ifPresent(warnings::add);
        return warnings;
    }
}
