// Writes CSV whose cells a spreadsheet reads as text or numbers, never as formulas (protection against CSV injection).

/**
 * Matches each position at which a formula could start: the start of a cell, or after a semicolon, tab or line break. A
 * spreadsheet that expects another separator starts a new cell there, despite the quotes.
 */
const FORMULA = /(^|[;\t\r\n])(?=[\s"]*[=+\-@＝＋－＠])/g;

/** Matches numbers that a spreadsheet would alter, because it drops leading zeros and keeps only 15 digits. */
const LOSES_DIGITS = /^(-?0\d+|-?\d{16,}|\d+[eE]\d+)$/;

/** @param {string} given */
function cell(given) {
  const text = given.replace(LOSES_DIGITS, "'$&");
  return /^-?\d+(\.\d+)?$/.test(text) ? text : `"${text.replace(FORMULA, "$1'").replaceAll('"', '""')}"`;
}

/**
 * Returns the pieces of a CSV file: a byte order mark, by which spreadsheets recognise UTF-8, and then one line for
 * each row.
 * @param {string[][]} rows
 */
export const csvOf = (rows) => ["\ufeff", ...rows.map((row) => row.map(cell).join(",") + "\r\n")];
