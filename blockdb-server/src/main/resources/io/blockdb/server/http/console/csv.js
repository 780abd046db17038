// Writes CSV that a spreadsheet opens as text and numbers, and never as formulas.

/** A spreadsheet that expects semicolons or tabs begins a new cell behind these, whatever the quotes say. */
const FORMULA = /(^|[;\t\r\n])(?=[\s"]*[=+\-@＝＋－＠])/g;

/** A spreadsheet drops leading zeros, and keeps 15 digits. */
const LOSES_DIGITS = /^(0\d+|-?\d{16,})$/;

/** @param {string} given */
function cell(given) {
  const text = given.replace(LOSES_DIGITS, "'$&");
  return /^-?\d+(\.\d+)?$/.test(text) ? text : `"${text.replace(FORMULA, "$1'").replaceAll('"', '""')}"`;
}

/**
 * The lines of a file. Its first character tells spreadsheets that it is UTF-8.
 *
 * @param {string[][]} rows
 */
export const csvOf = (rows) => ["\ufeff", ...rows.map((row) => row.map(cell).join(",") + "\r\n")];
