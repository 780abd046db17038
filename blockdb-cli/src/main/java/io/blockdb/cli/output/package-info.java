/** What commands print: rows in each format, text in columns, sizes, progress, errors and exit codes. */
@NullMarked
package io.blockdb.cli.output;

import org.jspecify.annotations.NullMarked;
