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
 * Which entries a list of activity has, such as {@code ActivityQuery.all().by("ann").reference("T-874")}. An entry must
 * pass all filters. An empty text is no filter.
 *
 * @param tables null for all tables of clients
 * @param readable the tables whose values may be shown and compared; null for all. A server sets this by the rights of
 *     its caller
 * @param kinds empty for all
 * @param authors as in {@link DiffQuery#authors}
 * @param where conditions that the value before or after an entry must meet
 * @param keysOnly whether to leave out the bytes of the values
 * @param limit the most entries of a page
 * @param reference as in {@link #reference(String)}
 * @param keyContains as in {@link #keyContains(String)}
 * @param changedField as in {@link DiffQuery#changedField(String)}
 * @param scope whether records are listed, or changes of rights and rules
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
    /** A longer value is compared with the conditions, but not shown. */
    public static final int VALUE_BYTES_MAX = 128 << 10;

    private static final int TEXT_BYTES_MAX = 256;

    /** What a list of activity covers. */
    public enum Scope {
        /** The writes, deletes and erasures of records. */
        RECORDS,
        /**
         * The changes of rights, tables, rules, retention, holds and signing keys. A server shows them to auditors and
         * admins.
         */
        ADMIN,
        /** Both. */
        ALL;

        /**
         * The scope with a name in lower case.
         *
         * @throws IllegalArgumentException if there is none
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

    /** @throws IllegalArgumentException if a filter is not valid, or asks for what no list of activity has */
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

    /** A query for records with any reference, key and field. */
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

    /** What has happened to the records of all tables, 1,000 entries on a page. */
    public static ActivityQuery all() {
        return of(null, DiffQuery.of(TableName.DEFAULT));
    }

    /**
     * Applies the kinds, authors, conditions, changed field, output and limit of a list of changes to single entries.
     *
     * @param table null for all tables of clients
     * @throws IllegalArgumentException if it asks for expiries or for a system table
     */
    public static ActivityQuery of(@Nullable TableName table, DiffQuery filter) {
        boolean keysOnly = filter.output() == DiffQuery.Content.KEYS;
        ActivityQuery query = new ActivityQuery(
                        null, null, filter.kinds(), filter.authors(), filter.where(), keysOnly, filter.limit())
                .changedField(filter.changedField());
        return table == null ? query : query.table(table);
    }

    /**
     * Only what concerns this table.
     *
     * @throws IllegalArgumentException if it is a system table
     */
    public ActivityQuery table(TableName table) {
        if (table.isSystem()) {
            throw new IllegalArgumentException("table '" + table
                    + "' belongs to BlockDB: use diff to list its changes, or the scope admin without this table");
        }
        return within(List.of(table), readable);
    }

    /**
     * The same query with other {@link #tables} and {@link #readable}.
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

    /** Only what a principal or an end user did, as in {@link DiffQuery#by(String)}. */
    public ActivityQuery by(String author) {
        return by(DiffQuery.of(TableName.DEFAULT).by(author).authors());
    }

    /**
     * The same for any of several authors. A request to a server takes only one.
     *
     * @hidden
     */
    @Internal
    public ActivityQuery by(List<String> wanted) {
        return new ActivityQuery(
                tables, readable, kinds, wanted, where, keysOnly, limit, reference, keyContains, changedField, scope);
    }

    /** Only entries of these kinds. */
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

    /** Only records whose value before or after the entry meets conditions. */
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
     * Only entries whose reference has this text as whole words: T-874 does not find T-8741. The case of A to Z is
     * ignored.
     */
    public ActivityQuery reference(String words) {
        return new ActivityQuery(
                tables, readable, kinds, authors, where, keysOnly, limit, words, keyContains, changedField, scope);
    }

    /** Only entries with this text in their key or their description. The case of A to Z is ignored. */
    public ActivityQuery keyContains(String part) {
        return new ActivityQuery(
                tables, readable, kinds, authors, where, keysOnly, limit, reference, part, changedField, scope);
    }

    /** Only entries that have changed this field of a record, as in {@link DiffQuery#changedField(String)}. */
    public ActivityQuery changedField(String field) {
        return new ActivityQuery(
                tables, readable, kinds, authors, where, keysOnly, limit, reference, keyContains, field, scope);
    }

    /** Lists records, changes of rights and rules, or both. */
    public ActivityQuery scope(Scope wanted) {
        return new ActivityQuery(
                tables, readable, kinds, authors, where, keysOnly, limit, reference, keyContains, changedField, wanted);
    }

    /** Leaves out the bytes of the values. */
    public ActivityQuery withoutValues() {
        return new ActivityQuery(
                tables, readable, kinds, authors, where, true, limit, reference, keyContains, changedField, scope);
    }

    /** Another size of a page. */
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

    /** Whether a filter looks into values. */
    public boolean comparesValues() {
        return !where.isBlank() || !changedField.isEmpty();
    }

    /**
     * Whether an author, as the ledger has it, passes {@link #authors} and {@link #reference()}. No name is looked up.
     */
    public boolean wantsAuthor(String recorded) {
        return (authors.isEmpty() || authors.stream().anyMatch(Author.parse(recorded)::matches))
                && (reference.isEmpty()
                        || TextSearch.hasWords(Author.parse(recorded).reference(), reference));
    }

    /** Whether a key passes {@link #keyContains()}. */
    public boolean wantsKey(byte[] key) {
        return keyContains.isEmpty() || TextSearch.contains(key, keyContains);
    }
}
