/**
 * The query language of the find command, of secondary indexes and of table constraints: fields of JSON values,
 * conditions, sort orders and aggregates. Nothing here reads the database; {@code io.blockdb.db.find.execution} does.
 *
 * <p>{@code WhereClause}, {@code SortField} and {@code QueryOutputs} parse the parts of a {@code ParsedQuery}.
 * {@code FieldReader} extracts fields from a value in one pass, and encodes them with the order-preserving
 * {@code OrderedEncoding}. On top of it, {@code QueryMatcher} evaluates a query and feeds {@code GroupAggregator}, and
 * {@code ValueRule} evaluates a constraint.
 *
 * <p>{@code IndexKeys} and {@code UniqueClaims} derive a value's keys in a secondary index. {@code IndexRange} maps a
 * query to a range of those keys, and {@code SearchPosition} encodes where the next page begins.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.find;

import org.jspecify.annotations.NullMarked;
