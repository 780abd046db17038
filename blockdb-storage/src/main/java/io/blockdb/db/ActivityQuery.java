package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.find.TextSearch;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A query for the activity log, such as {@code ActivityQuery.all().by("ann").reference("T-874")}. Run it with
 * {@link Snapshot#activity(Snapshot, ActivityQuery, String)}. An entry must pass all filters, and an empty string
 * disables a filter. Each method that sets a filter returns a modified copy.
 *
 * @param tables the tables to list; null for all user tables
 * @param readable the tables whose values may be returned and compared; null for all. A server sets this from the
 *     caller's permissions
 * @param kinds the kinds of change to list; empty for all
 * @param authors the authors to list, each in a form that {@link DiffQuery#by(String)} accepts; empty for all
 * @param where conditions, in the syntax of {@link Query#where(String)}, that the value before or after an entry must
 *     satisfy
 * @param keysOnly whether to omit the bytes of the values
 * @param limit the maximum number of entries per page, 1 to {@link Query#LIMIT_MAX}
 * @param reference the words that an entry's reference must contain; see {@link #reference(String)}
 * @param keyContains the substring that an entry's key must contain; see {@link #keyContains(String)}
 * @param changedField the JSON field that an entry must have changed; see {@link DiffQuery#changedField(String)}
 * @param scope whether to list changes to records, administrative changes, or both
 */
public record ActivityQuery(
        @Nullable List<TableName> tables,
        @Nullable List<TableName> readable,
        List<RecordChange.Kind> kinds,
        List<String> authors,
        String where,
        boolean keysOnly,
        int limit,
        String reference,
        String keyContains,
        String changedField,
        Scope scope) {
    /**
     * The maximum length in bytes of a value that a result includes. A longer value is still tested against the
     * conditions, but its bytes are omitted.
     */
    public static final int VALUE_BYTES_MAX = 128 << 10;

    private static final int TEXT_BYTES_MAX = 256;

    /** Selects whether the activity log lists changes to records, administrative changes, or both. */
    public enum Scope {
        /** The writes, deletes and erasures of records. */
        RECORDS,
        /**
         * Administrative changes: to permissions, tables, constraints, retention rules, legal holds and signing keys. A
         * server shows them only to auditors and admins.
         */
        ADMIN,
        /** Both changes to records and administrative changes. */
        ALL;

        /**
         * Parses {@code records}, {@code admin} or {@code all}.
         *
         * @throws IllegalArgumentException if the name is anything else
         */
        public static Scope parse(String name) {
            return Arrays.stream(values())
                    .filter(scope -> scope.toString().equals(name))
                    .findAny()
                    .orElseThrow(() -> new IllegalArgumentException(
                            "a scope is one of " + List.of(values()) + ", not '" + name + "'"));
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Validates the filters.
     *
     * @throws IllegalArgumentException if the conditions, the changed field or the limit are invalid, if {@code kinds}
     *     contains {@link RecordChange.Kind#EXPIRED}, if {@link Scope#ADMIN} is combined with conditions or a changed
     *     field, or if {@code reference} or {@code keyContains} exceeds 256 bytes of UTF-8
     */
    public ActivityQuery {
        DiffQuery unused = DiffQuery.of(TableName.DEFAULT)
                .where(where)
                .changedField(changedField)
                .limit(limit);
        if (kinds.contains(RecordChange.Kind.EXPIRED)) {
            throw new IllegalArgumentException(
                    "an expiry writes no entry, so it is no activity: use diff to list expiries");
        }
        if (scope == Scope.ADMIN && !(where.isBlank() && changedField.isEmpty())) {
            throw new IllegalArgumentException(
                    "only records have fields: leave out the conditions and the changed field, or the scope admin");
        }
        int length = Math.max(reference.getBytes(UTF_8).length, keyContains.getBytes(UTF_8).length);
        if (length > TEXT_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "a text to search for has at most " + TEXT_BYTES_MAX + " bytes, not " + length);
        }
    }

    /** Creates a query with the scope {@link Scope#RECORDS}, and no filter on the reference, key or changed field. */
    public ActivityQuery(
            @Nullable List<TableName> tables,
            @Nullable List<TableName> readable,
            List<RecordChange.Kind> kinds,
            List<String> authors,
            String where,
            boolean keysOnly,
            int limit) {
        this(tables, readable, kinds, authors, where, keysOnly, limit, "", "", "", Scope.RECORDS);
    }

    /** Returns a query for all changes to the records of all user tables, with 1,000 entries per page. */
    public static ActivityQuery all() {
        return of(null, DiffQuery.of(TableName.DEFAULT));
    }

    /**
     * Creates an activity query with the kinds, authors, conditions, changed field, keys-only setting and limit of a
     * diff query. The filters then apply to individual entries.
     *
     * @param table the table to list; null for all user tables. The table of {@code filter} is ignored
     * @throws IllegalArgumentException if {@code filter} selects expiries, or {@code table} is a system table
     */
    public static ActivityQuery of(@Nullable TableName table, DiffQuery filter) {
        boolean keysOnly = filter.output() == DiffQuery.Content.KEYS;
        ActivityQuery query = new ActivityQuery(
                        null, null, filter.kinds(), filter.authors(), filter.where(), keysOnly, filter.limit())
                .changedField(filter.changedField());
        return table == null ? query : query.table(table);
    }

    /**
     * Returns a copy that lists only the entries that affect the given table.
     *
     * @throws IllegalArgumentException if the table is a system table
     */
    public ActivityQuery table(TableName table) {
        if (table.isSystem()) {
            throw new IllegalArgumentException("table '" + table
                    + "' belongs to BlockDB: use diff to list its changes, or the scope admin without this table");
        }
        return within(List.of(table), readable);
    }

    /**
     * Returns a copy with {@link #tables} set to {@code listed}, and {@link #readable} set to {@code withValues}.
     *
     * @hidden
     */
    @Internal
    public ActivityQuery within(@Nullable List<TableName> listed, @Nullable List<TableName> withValues) {
        return new ActivityQuery(
                listed,
                withValues,
                kinds,
                authors,
                where,
                keysOnly,
                limit,
                reference,
                keyContains,
                changedField,
                scope);
    }

    /**
     * Returns a copy that lists only the entries by the given principal or end user. {@link DiffQuery#by(String)}
     * describes the accepted forms.
     */
    public ActivityQuery by(String author) {
        return by(DiffQuery.of(TableName.DEFAULT).by(author).authors());
    }

    /**
     * Returns a copy that lists only the entries by any of the given authors. A request to a server accepts only one
     * author.
     *
     * @hidden
     */
    @Internal
    public ActivityQuery by(List<String> wanted) {
        return new ActivityQuery(
                tables, readable, kinds, wanted, where, keysOnly, limit, reference, keyContains, changedField, scope);
    }

    /**
     * Returns a copy that lists only entries of the given kinds.
     *
     * @throws IllegalArgumentException for {@link RecordChange.Kind#EXPIRED}, because an expiry writes no entry
     */
    public ActivityQuery only(RecordChange.Kind... wanted) {
        return new ActivityQuery(
                tables,
                readable,
                List.of(wanted),
                authors,
                where,
                keysOnly,
                limit,
                reference,
                keyContains,
                changedField,
                scope);
    }

    /**
     * Returns a copy that lists an entry only if the record's value before or after that entry satisfies the
     * conditions. The conditions have the syntax of {@link Query#where(String)}.
     */
    public ActivityQuery where(String conditions) {
        return new ActivityQuery(
                tables,
                readable,
                kinds,
                authors,
                conditions,
                keysOnly,
                limit,
                reference,
                keyContains,
                changedField,
                scope);
    }

    /**
     * Returns a copy that lists only the entries whose {@linkplain Author#reference reference} contains the given
     * string as whole words: T-874 does not match T-8741. Matching is case-insensitive for ASCII letters.
     */
    public ActivityQuery reference(String words) {
        return new ActivityQuery(
                tables, readable, kinds, authors, where, keysOnly, limit, words, keyContains, changedField, scope);
    }

    /**
     * Returns a copy that lists only the entries whose key contains the given substring. For an administrative change,
     * the description is searched too. Matching is case-insensitive for ASCII letters.
     */
    public ActivityQuery keyContains(String part) {
        return new ActivityQuery(
                tables, readable, kinds, authors, where, keysOnly, limit, reference, part, changedField, scope);
    }

    /**
     * Returns a copy that lists only the entries that changed the given JSON field.
     * {@link DiffQuery#changedField(String)} defines what counts as a change.
     */
    public ActivityQuery changedField(String field) {
        return new ActivityQuery(
                tables, readable, kinds, authors, where, keysOnly, limit, reference, keyContains, field, scope);
    }

    /** Returns a copy that lists changes to records, administrative changes, or both. */
    public ActivityQuery scope(Scope wanted) {
        return new ActivityQuery(
                tables, readable, kinds, authors, where, keysOnly, limit, reference, keyContains, changedField, wanted);
    }

    /** Returns a copy whose results omit the bytes of the values. */
    public ActivityQuery withoutValues() {
        return new ActivityQuery(
                tables, readable, kinds, authors, where, true, limit, reference, keyContains, changedField, scope);
    }

    /** Returns a copy with the given maximum number of entries per page, 1 to {@link Query#LIMIT_MAX}. */
    public ActivityQuery limit(int entries) {
        return new ActivityQuery(
                tables,
                readable,
                kinds,
                authors,
                where,
                keysOnly,
                entries,
                reference,
                keyContains,
                changedField,
                scope);
    }

    /** Returns whether evaluating this query reads values, because it has conditions or a changed field. */
    public boolean comparesValues() {
        return !where.isBlank() || !changedField.isEmpty();
    }

    /**
     * Returns whether an author string, as stored in the ledger, passes the filters {@link #authors} and
     * {@link #reference()}. Principal names are not resolved to ids.
     */
    public boolean wantsAuthor(String recorded) {
        return (authors.isEmpty() || authors.stream().anyMatch(Author.parse(recorded)::matches))
                && (reference.isEmpty()
                        || TextSearch.hasWords(Author.parse(recorded).reference(), reference));
    }

    /** Returns whether a key passes the filter {@link #keyContains()}. */
    public boolean wantsKey(byte[] key) {
        return keyContains.isEmpty() || TextSearch.contains(key, keyContains);
    }
}
