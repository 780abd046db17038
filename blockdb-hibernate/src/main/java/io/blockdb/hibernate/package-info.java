/**
 * The history of the rows that Hibernate writes. Begin at {@link io.blockdb.hibernate.EntityHistory}. The packages
 * below this one are no API.
 *
 * <p>It records rows, not Java objects. Events only say which rows are about to change. Each is locked and read before
 * its first change, and read again just before the commit. The outbox gets the second reading and hashes of the first,
 * which the relay compares with the ledger.
 *
 * <p>Its invariants:
 *
 * <ul>
 *   <li>A row is locked from its first reading until the commit. So the two readings differ only by what the
 *       transaction did, and the outbox has the changes of a record in order.
 *   <li>Keys and values come from the row, never from an entity.
 *   <li>No transaction of the application asks the ledger.
 * </ul>
 */
@NullMarked
package io.blockdb.hibernate;

import org.jspecify.annotations.NullMarked;
