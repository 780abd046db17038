// How the verifier says no.

/** A check failed. The message says which. */
export class Refused extends Error {}

/** The input cannot be read, so nothing was checked. It is neither proved nor disproved. */
export class Unreadable extends Refused {}

/**
 * @param {unknown} condition
 * @param {string} why
 * @returns {asserts condition}
 */
export function must(condition, why) {
  if (!condition) {
    throw new Refused(why);
  }
}

/**
 * Runs a parser. What it refuses is unreadable.
 *
 * @template T
 * @param {() => T} parse
 * @returns {T}
 */
export function reading(parse) {
  try {
    return parse();
  } catch (problem) {
    throw problem instanceof Refused ? new Unreadable(problem.message) : problem;
  }
}
