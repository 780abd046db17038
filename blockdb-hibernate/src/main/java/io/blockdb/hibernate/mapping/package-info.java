/**
 * Derives the SQL tables and columns to record from Hibernate's mapping, and rejects mappings that cannot be recorded.
 *
 * <p>When the session factory is built, {@code MappingReader} turns the application's
 * {@link io.blockdb.hibernate.mapping.Choice} into a {@link io.blockdb.hibernate.mapping.RecordedMapping}, with
 * {@code ColumnChoice} applying the exclusions. The event listener uses the result to look up the
 * {@link io.blockdb.hibernate.mapping.EntityTable} or {@link io.blockdb.hibernate.mapping.CollectionTable} for each
 * write. Those convert an entity's id or a collection's member to a selector for its SQL row.
 */
@NullMarked
package io.blockdb.hibernate.mapping;

import org.jspecify.annotations.NullMarked;
