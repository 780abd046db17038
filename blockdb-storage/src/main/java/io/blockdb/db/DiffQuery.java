package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.find.ChangedField;
import io.blockdb.proof.EntryLeaf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which changes {@link Snapshot#diff} lists, such as {@code DiffQuery.of(payments).only(Kind.CHANGED,
 * Kind.DELETED).where("total > 1000")}. A record is listed if one of its events has one of the kinds and one of the
 * authors, and has changed the field.
 *
 * @param table the table
 * @param range the keys
 * @param kinds empty for all
 * @param authors as in {@link Author#matches}; empty for all
 * @param where conditions as for {@link Query#where(String)}. Some value that the record had in the period must meet
 *     them
 * @param sum the fields that the totals add up, as for {@link Query#sum(String)}
 * @param output what a page has
 * @param limit the most records of a page
 * @param position where the page begins; null for the first one
 * @param changedField as in {@link #changedField(String)}; empty for any change
 */
public record DiffQuery(
        TableName table,
        KeyRange range,
        List<RecordChange.Kind> kinds,
        List<String> authors,
        String where,
        String sum,
        Content output,
        int limit,
        byte @Nullable [] position,
        String changedField) {
    /** What a page has. */
    public enum Content {
        /** The records with their values. */
        VALUES,
        /** The records without the bytes of their values. */
        KEYS,
        /** Only the totals. */
        TOTALS
    }

    /** @throws IllegalArgumentException if a {@link Query} refuses the conditions, the fields or the limit */
    public DiffQuery {
        kinds = List.copyOf(kinds);
        authors = List.copyOf(authors);
        sum = Query.of(table).where(where).limit(limit).sum(sum).sum();
        if (!changedField.isEmpty()) {
            ChangedField unused = ChangedField.parse(changedField);
        }
    }

    /** A query that asks for no particular field. */
    public DiffQuery(
            TableName table,
            KeyRange range,
            List<RecordChange.Kind> kinds,
            List<String> authors,
            String where,
            String sum,
            Content output,
            int limit,
            byte @Nullable [] position) {
        this(table, range, kinds, authors, where, sum, output, limit, position, "");
    }

    /** All changes of a table, 1,000 on a page. */
    public static DiffQuery of(TableName table) {
        return new DiffQuery(table, KeyRange.all(), List.of(), List.of(), "", "", Content.VALUES, 1000, null);
    }

    /** Only these keys. */
    public DiffQuery range(KeyRange keys) {
        return new DiffQuery(table, keys, kinds, authors, where, sum, output, limit, position, changedField);
    }

    /** Only records with an event of these kinds. */
    public DiffQuery only(RecordChange.Kind... wanted) {
        return new DiffQuery(table, range, List.of(wanted), authors, where, sum, output, limit, position, changedField);
    }

    /** Only records with an event by this principal or end user: a name, or a text as in {@link Author#matches}. */
    public DiffQuery by(String author) {
        int length = author.getBytes(UTF_8).length;
        if (length > EntryLeaf.AUTHOR_LENGTH_MAX) {
            throw new IllegalArgumentException("an author has at most " + EntryLeaf.AUTHOR_LENGTH_MAX + " bytes, not "
                    + length + ": for a login with this name, ask for '" + Author.endUserOf(author) + "'");
        }
        return by(List.of(author));
    }

    /**
     * The same for any of several authors. A request to a server takes only one.
     *
     * @hidden
     */
    @Internal
    public DiffQuery by(List<String> wanted) {
        return new DiffQuery(table, range, kinds, wanted, where, sum, output, limit, position, changedField);
    }

    /** Only records with a value that meets conditions. */
    public DiffQuery where(String conditions) {
        return new DiffQuery(table, range, kinds, authors, conditions, sum, output, limit, position, changedField);
    }

    /**
     * Only records in which an event has changed this field, such as {@code amount} or {@code lines.price}. Deleting a
     * value that has the field counts, and so does its expiry. Adding a record does not. An event also counts if its
     * values cannot be compared, for example because one is erased or longer than 128 KiB.
     */
    public DiffQuery changedField(String field) {
        return new DiffQuery(table, range, kinds, authors, where, sum, output, limit, position, field);
    }

    /** Leaves out the bytes of the values. */
    public DiffQuery keysOnly() {
        return new DiffQuery(table, range, kinds, authors, where, "", Content.KEYS, limit, position, changedField);
    }

    /**
     * Counts the records instead of listing them.
     *
     * @param fields those to add up before and after, separated by commas; empty for none
     */
    public DiffQuery totals(String fields) {
        return new DiffQuery(
                table, range, kinds, authors, where, fields, Content.TOTALS, limit, position, changedField);
    }

    /** Another size of a page. */
    public DiffQuery limit(int records) {
        return new DiffQuery(table, range, kinds, authors, where, sum, output, records, position, changedField);
    }

    /** Continues at {@link DiffPage#next}, between the same moments. */
    public DiffQuery after(byte @Nullable [] next) {
        return new DiffQuery(table, range, kinds, authors, where, sum, output, limit, next, changedField);
    }

    /** Whether the events of a kind are asked for. */
    public boolean wants(RecordChange.Kind kind) {
        return kinds.isEmpty() || kinds.contains(kind);
    }
}
