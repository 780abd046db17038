/**
 * Turns Hibernate's events into readings of rows, and adds the differences to the outbox. It is compiled against
 * Hibernate 7, and uses only what Hibernate 6.6 has too.
 */
@NullMarked
package io.blockdb.hibernate.events;

import org.jspecify.annotations.NullMarked;
