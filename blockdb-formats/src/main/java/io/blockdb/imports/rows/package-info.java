/** Reads CSV, TSV and JSON files as operations, for the command line and the server. It is not API. */
@NullMarked
package io.blockdb.imports.rows;

import org.jspecify.annotations.NullMarked;
