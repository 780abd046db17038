/**
 * Reads and locks SQL rows with plain JDBC, and turns them into records. It knows the SQL of each supported database,
 * and nothing of Hibernate.
 */
@NullMarked
package io.blockdb.hibernate.sql;

import org.jspecify.annotations.NullMarked;
