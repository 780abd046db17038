package io.blockdb.cli.follow;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What decides the keys of a table's records.
 *
 * @param types the ids of the columns' types. Types that print a value alike have one id
 */
record KeyDefinition(List<String> columns, String types) {

    /** bigint, smallint, integer, text and varchar. */
    private static final Set<Long> PLAIN_TYPES = Set.of(20L, 21L, 23L, 25L, 1043L);

    /** The ids from here on are those of users' types, which a restore changes. */
    private static final long FIRST_USER_TYPE = 16_384;

    static KeyDefinition of(List<String> names, List<RowFormat.Column> all) {
        return new KeyDefinition(
                names,
                names.stream()
                        .flatMap(name ->
                                all.stream().filter(column -> column.name().equals(name)))
                        .map(RowFormat.Column::type)
                        .map(type -> PLAIN_TYPES.contains(type) || type >= FIRST_USER_TYPE ? "0" : type.toString())
                        .collect(Collectors.joining(",")));
    }

    /** Whether the rows of a relation in the log have this key. */
    boolean fits(LogMessage.Relation relation) {
        return equals(of(columns, relation.columns()))
                && (relation.fullIdentity() || relation.identity().equals(Set.copyOf(columns)));
    }
}
