/**
 * Reads one sheet of an Excel workbook (ECMA-376) in bounded memory, even if the file is crafted to exhaust the heap.
 *
 * <p>{@link io.blockdb.imports.xlsx.Workbook} opens the zip archive, and parses its XML files with {@code XmlPart}.
 * {@code CellFormat} uses each cell's number format to convert the stored number to an amount, an identifier, a date or
 * a time. The result is a {@link io.blockdb.imports.xlsx.Sheet}, which presents the cells as TSV, so that the import
 * can treat them like a text file. A {@link io.blockdb.imports.xlsx.CellKind} preserves the type of each cell.
 */
@NullMarked
package io.blockdb.imports.xlsx;

import org.jspecify.annotations.NullMarked;
