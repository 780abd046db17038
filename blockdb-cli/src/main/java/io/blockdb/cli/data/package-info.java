/** The commands {@code import}, {@code export} and {@code batch}. */
@NullMarked
package io.blockdb.cli.data;

import org.jspecify.annotations.NullMarked;
