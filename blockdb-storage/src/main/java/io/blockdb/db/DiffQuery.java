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
 * A query for the changes between two snapshots, such as {@code DiffQuery.of(payments).only(Kind.CHANGED,
 * Kind.DELETED).where("total > 1000")}. Run it with {@link Snapshot#diff}. A record matches only if a single one of its
 * events passes the filters on kind, author and changed field. Each method that sets a filter returns a modified copy.
 *
 * @param table the table to compare
 * @param range the range of keys to compare
 * @param kinds the kinds of event to match; empty for all
 * @param authors the authors to match, each in a form that {@link #by(String)} accepts; empty for all
 * @param where conditions in the syntax of {@link Query#where(String)}, which at least one of the record's values
 *     during the period must satisfy; empty for none
 * @param sum the comma-separated fields to sum in the totals, as for {@link Query#sum(String)}; empty for none
 * @param output whether a page contains records with values, records without values, or only totals
 * @param limit the maximum number of records per page, 1 to {@link Query#LIMIT_MAX}
 * @param position where the page begins, from {@link DiffPage#next}; null for the first page
 * @param changedField the JSON field that an event must have changed, see {@link #changedField(String)}; empty for any
 *     change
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
    /** Selects what a page of changes contains. */
    public enum Content {
        /** The changed records, with their values. */
        VALUES,
        /** The changed records, without the bytes of their values. */
        KEYS,
        /** Only counts and sums, and no records. */
        TOTALS
    }

    /**
     * Validates the query, and copies the lists.
     *
     * @throws IllegalArgumentException if the conditions or fields cannot be parsed, or the limit is out of range
     */
    public DiffQuery {
        kinds = List.copyOf(kinds);
        authors = List.copyOf(authors);
        sum = Query.of(table).where(where).limit(limit).sum(sum).sum();
        if (!changedField.isEmpty()) {
            ChangedField unused = ChangedField.parse(changedField);
        }
    }

    /** Creates a query without a filter on the changed field. */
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

    /** Returns a query for all changes to a table, with values, and with 1,000 records per page. */
    public static DiffQuery of(TableName table) {
        return new DiffQuery(table, KeyRange.all(), List.of(), List.of(), "", "", Content.VALUES, 1000, null);
    }

    /** Returns a copy that compares only the given range of keys. */
    public DiffQuery range(KeyRange keys) {
        return new DiffQuery(table, keys, kinds, authors, where, sum, output, limit, position, changedField);
    }

    /** Returns a copy that matches only the records with an event of one of the given kinds. */
    public DiffQuery only(RecordChange.Kind... wanted) {
        return new DiffQuery(table, range, List.of(wanted), authors, where, sum, output, limit, position, changedField);
    }

    /**
     * Returns a copy that matches only the records with an event by the given principal or end user.
     *
     * @param author a principal's name, or a pattern that {@link Author#matches} accepts
     * @throws IllegalArgumentException if {@code author} exceeds 255 bytes of UTF-8
     */
    public DiffQuery by(String author) {
        int length = author.getBytes(UTF_8).length;
        if (length > EntryLeaf.AUTHOR_LENGTH_MAX) {
            throw new IllegalArgumentException("an author has at most " + EntryLeaf.AUTHOR_LENGTH_MAX + " bytes, not "
                    + length + ": for a login with this name, ask for '" + Author.endUserOf(author) + "'");
        }
        return by(List.of(author));
    }

    /**
     * Returns a copy that matches only the records with an event by any of the given authors. A request to a server
     * accepts only one author.
     *
     * @hidden
     */
    @Internal
    public DiffQuery by(List<String> wanted) {
        return new DiffQuery(table, range, kinds, wanted, where, sum, output, limit, position, changedField);
    }

    /**
     * Returns a copy that matches a record only if one of its values during the period satisfies the conditions, which
     * have the syntax of {@link Query#where(String)}.
     */
    public DiffQuery where(String conditions) {
        return new DiffQuery(table, range, kinds, authors, conditions, sum, output, limit, position, changedField);
    }

    /**
     * Returns a copy that matches only the records in which an event changed the given JSON field, such as
     * {@code amount} or {@code lines.price}. The deletion or expiry of a value that has the field counts as a change,
     * but adding a record does not. An event also counts if its values cannot be compared, for example because one is
     * erased or longer than 128 KiB.
     */
    public DiffQuery changedField(String field) {
        return new DiffQuery(table, range, kinds, authors, where, sum, output, limit, position, field);
    }

    /** Returns a copy whose results omit the bytes of the values. */
    public DiffQuery keysOnly() {
        return new DiffQuery(table, range, kinds, authors, where, "", Content.KEYS, limit, position, changedField);
    }

    /**
     * Returns a copy that counts the changed records instead of listing them. Each page has its own totals; add them
     * with {@link DiffTotals#plus}. The totals are net effects of whole records, so they include the changes that a
     * filter on kind, author or changed field does not match. {@link ActivityQuery} selects single changes.
     *
     * @param fields the comma-separated fields to sum at the start and at the end of the period; empty for none
     */
    public DiffQuery totals(String fields) {
        return new DiffQuery(
                table, range, kinds, authors, where, fields, Content.TOTALS, limit, position, changedField);
    }

    /** Returns a copy with the given maximum number of records per page, 1 to {@link Query#LIMIT_MAX}. */
    public DiffQuery limit(int records) {
        return new DiffQuery(table, range, kinds, authors, where, sum, output, records, position, changedField);
    }

    /**
     * Returns a copy that continues at {@link DiffPage#next}, or starts at the beginning if {@code next} is null. Run
     * it on the same two snapshots as the previous page.
     */
    public DiffQuery after(byte @Nullable [] next) {
        return new DiffQuery(table, range, kinds, authors, where, sum, output, limit, next, changedField);
    }

    /** Returns whether events of the given kind pass the filter {@link #kinds}. */
    public boolean wants(RecordChange.Kind kind) {
        return kinds.isEmpty() || kinds.contains(kind);
    }
}
