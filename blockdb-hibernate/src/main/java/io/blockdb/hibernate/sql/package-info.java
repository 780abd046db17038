/**
 * Reads and locks SQL rows with plain JDBC, and converts them to ledger records. The package contains the SQL for each
 * supported database {@link io.blockdb.hibernate.sql.Product}, and does not depend on Hibernate.
 *
 * <p>A {@link io.blockdb.hibernate.sql.RecordedTable} describes a table as it is mapped. On first use, it looks up the
 * actual column types and primary key through {@code TableCatalog}, and creates a
 * {@link io.blockdb.hibernate.sql.TableReader}. The reader fetches the rows that match a
 * {@link io.blockdb.hibernate.sql.Selector}, and returns each as a {@link io.blockdb.hibernate.sql.Row}. {@code Column}
 * and {@code ColumnType} convert the values to a canonical form that is independent of the driver and the time zone.
 * {@code LargeValues} keeps long values out of memory. Each row also carries its
 * {@link io.blockdb.hibernate.sql.Location}, which reveals a connection to another tenant's tables.
 */
@NullMarked
package io.blockdb.hibernate.sql;

import org.jspecify.annotations.NullMarked;
