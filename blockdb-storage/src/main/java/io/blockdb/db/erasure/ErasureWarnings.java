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
 * Says where the ledger itself shows that an erased value lives on: under other keys, in an outbox, or in an earlier
 * database.
 */
public final class ErasureWarnings {
    private static final Pattern REDIS_TABLE = Pattern.compile("redis(-[0-9]{1,2})?");
    private static final int NAMED_MAX = 20;

    /** A {@code COPY} leaves no trace, so no search could prove this warning needless. */
    private static final String OF_REDIS = "the Redis commands COPY, RENAME, APPEND and SETRANGE copy a value, and an"
            + " erasure neither reaches those copies nor finds them all. If your application uses these commands, erase"
            + " all revisions of each key that has had the value";

    /** Where the relay of an outbox keeps its markers. */
    private static final TableName OUTBOX_TABLE = TableName.of("blockdb_outbox");

    /** The waiting rows are in the application's database, and a marker does not name the tables of its batch. */
    private static final String OF_OUTBOX =
            "an outbox writes to this database, and a row that still waits there may bring"
                    + " the value back. If it feeds this table, change the source, wait for the relay, and erase what has arrived";

    private ErasureWarnings() {}

    /** Whether the Redis protocol keeps its keys in a table. */
    public static boolean isOfRedis(TableName table) {
        return REDIS_TABLE.matcher(table.toString()).matches();
    }

    /**
     * The warning about another key.
     *
     * @param sequence of its entry that has the value; -1 if that is not known
     */
    public static String ofRenamed(byte[] key, long sequence) {
        return "the key " + KeyText.of(key) + " may have the value too, as after a RENAME. Look at "
                + (sequence < 0 ? "its history" : "its entry with sequence " + sequence) + ", and erase it there";
    }

    /**
     * The warnings for the values of a key between two sequences, which are both included. It finds more before they
     * are erased. It never fails, so that the erasure does not.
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
