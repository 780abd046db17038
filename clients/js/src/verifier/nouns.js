// Formats the nouns and counts of a verdict.

/** @type {(noun: string) => string} */
export const plural = (noun) => `${noun.replace(/y$/, "ie")}s`;

/**
 * Formats a count with its noun. There are no thousands separators, so that all checkers print the same text.
 *
 * @type {(number: number, noun: string) => string}
 */
export const count = (number, noun) => `${number} ${number === 1 ? noun : plural(noun)}`;
