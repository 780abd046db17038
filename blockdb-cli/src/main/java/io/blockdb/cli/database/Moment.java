package io.blockdb.cli.database;

import io.blockdb.base.TableName;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.db.TableInfo;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The database as it is now, or was at a height. Later writes are not visible. Need not be closed. */
public interface Moment {
    /** The height of the newest visible block, or -1 if there is none. */
    long height() throws IOException;

    /**
     * The heights of all shards, such as {@code 12.40.7}, or null for one ledger. With shards, {@link #height} is that of shard
     * 0, and sequences of different keys cannot be compared.
     */
    default @Nullable String cut() throws IOException {
        return null;
    }

    /** The number of visible entries. All of them have a lower sequence than this. */
    long sequence() throws IOException;

    /**
     * The newest revision of a key, or null if the key is absent.
     *
     * @param withPlace whether to return its block as well
     * @throws io.blockdb.db.ErasedException if the value was erased, and the database reports nothing else
     */
    @Nullable
    Found find(TableName table, byte[] key, boolean withPlace) throws IOException;

    /**
     * The newest revisions of many keys of a table.
     *
     * @param keys sorted as unsigned bytes, without duplicates
     * @return for each key what {@link #find} returns, without its place; erased revisions are included
     */
    List<@Nullable Revision> findAll(TableName table, List<byte[]> keys) throws IOException;

    /**
     * Every revision of a key, the newest first, including deletes and expired revisions.
     *
     * @param withPlaces whether to return their blocks as well
     */
    List<Found> history(TableName table, byte[] key, boolean withPlaces) throws IOException;

    /**
     * The existing keys of a table. The caller must close the result.
     *
     * @param reverse from the last key to the first
     */
    Entries entries(TableName table, KeyRange range, boolean reverse) throws IOException;

    /** Like {@link #entries}, but without values: {@link Entries#revision} must not be called. */
    Entries keys(TableName table, KeyRange range, boolean reverse) throws IOException;

    /**
     * Counts the existing keys of a table.
     *
     * @param goingOn called regularly while counting; an exception ends the counting
     */
    long count(TableName table, KeyRange range, Runnable goingOn) throws IOException;

    /**
     * Searches by content. Reads one page after the other, each with at most as many entries as the query says.
     *
     * @param keysOnly whether {@link Entries#revision} is not called
     * @param goingOn called regularly; an exception ends the search
     */
    FoundEntries search(Query query, boolean keysOnly, Runnable goingOn) throws IOException;

    /** Searches by content, and only counts the entries. */
    Hits count(Query query, Runnable goingOn) throws IOException;

    /** The tables, sorted by name. */
    List<TableInfo> tables() throws IOException;

    /** The same moment, with expired entries visible as well. */
    Moment withExpired();
}
