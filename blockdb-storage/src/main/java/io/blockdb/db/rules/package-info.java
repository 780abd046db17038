/**
 * The rules of the ledger: whether a batch is accepted, and which entries it adds. Each system table has its own class.
 *
 * <p>{@code BatchDecider} decides, and {@code UniqueRule} adds the unique indexes. {@code ErasureProtection} says when
 * a value may be erased. {@code PartRules} has the rules for transactions over shards.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.rules;

import org.jspecify.annotations.NullMarked;
