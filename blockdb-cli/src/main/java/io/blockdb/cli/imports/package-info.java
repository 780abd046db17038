/** The commands {@code import}, {@code export} and {@code batch}. */
@NullMarked
package io.blockdb.cli.imports;

import org.jspecify.annotations.NullMarked;
