/**
 * How SQL rows become records: their keys, their JSON, and which columns suggest a secret. The PostgreSQL connector and
 * the library for Hibernate share it, and it is no API for applications.
 *
 * <p>The library for Hibernate reaches the outbox through a {@code RowOutbox}.
 */
@NullMarked
package io.blockdb.client.rows;

import org.jspecify.annotations.NullMarked;
