/**
 * Batch validation: decides whether a batch is accepted, and which entries it adds. Every replica runs it while
 * applying a proposal, so it must be deterministic.
 *
 * <p>{@code BatchDecider} validates the batches of one proposal against a {@code DecisionView}, which contains the
 * stored entries and those accepted so far. It delegates conditions to {@code ConditionRules}, two-phase commit to
 * {@code PartRules}, and unique indexes to {@code UniqueRule}. {@code ErasureProtection} determines whether a value may
 * be erased.
 *
 * <p>Each {@code SystemTable} subclass defines the encoding of one system table, validates operations on it, and checks
 * its stored entries during verification. {@code SystemRules} holds the tables' state during validation, and
 * {@code SystemTableHistory} during verification. {@code VerifiedBlock} checks a finished block that is copied from
 * elsewhere. Identifiers call the feature version the "level".
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.rules;

import org.jspecify.annotations.NullMarked;
