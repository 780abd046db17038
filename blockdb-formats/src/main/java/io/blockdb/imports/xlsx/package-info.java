/** Reads a sheet of an Excel workbook (ECMA-376) in bounded memory. */
@NullMarked
package io.blockdb.imports.xlsx;

import org.jspecify.annotations.NullMarked;
