/** {@code stats}, {@code doctor} and {@code bench}: how a database and its machine are doing. */
@NullMarked
package io.blockdb.cli.doctor;

import org.jspecify.annotations.NullMarked;
