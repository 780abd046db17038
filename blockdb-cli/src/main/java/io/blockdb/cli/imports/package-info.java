/** The commands {@code import} and {@code batch}. */
@NullMarked
package io.blockdb.cli.imports;

import org.jspecify.annotations.NullMarked;
