/** Reads files of rows, such as CSV and JSON, as operations. */
@NullMarked
package io.blockdb.cli.input;

import org.jspecify.annotations.NullMarked;
