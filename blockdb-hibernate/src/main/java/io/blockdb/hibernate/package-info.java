/**
 * Records, in a BlockDB ledger, an audit history of the SQL rows that Hibernate writes. Start with
 * {@link io.blockdb.hibernate.EntityHistory}. The subpackages are not public API.
 *
 * <p>The library records SQL rows, not Java objects. Hibernate's events only identify the rows that a transaction
 * writes. A change reaches the ledger in these steps:
 *
 * <ol>
 *   <li>Each existing row is locked and read before the transaction first changes it.
 *   <li>Just before the commit, each written row is read again. If it has changed, its new content and the column
 *       hashes of the first read are inserted into the transactional {@link io.blockdb.records.Outbox}, as part of the
 *       same SQL transaction.
 *   <li>Before the outbox relay writes the new content to the ledger, it compares those hashes with the row's current
 *       record ({@code RowComparison}). If they differ, an earlier change went unrecorded. The same batch then also
 *       gets a recording gap and, if its author is an end user, the reference "may include earlier changes".
 * </ol>
 *
 * <p>The design has these invariants:
 *
 * <ul>
 *   <li>A row stays locked from its first read until the commit. The two reads therefore differ only by that
 *       transaction's writes, and the changes to each record enter the outbox in commit order. The few cases in which a
 *       concurrently inserted row cannot be locked are recorded as gaps; see "Locks" in docs/develop/spring.md.
 *       A rollback to a savepoint can release the lock; {@code RowTrace} handles that.
 *   <li>Keys and values are always read from the SQL row, never taken from an entity object.
 *   <li>The application's transactions never contact the ledger.
 * </ul>
 */
@NullMarked
package io.blockdb.hibernate;

import org.jspecify.annotations.NullMarked;
