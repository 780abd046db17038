// The verifier's errors and assertions.

/** The verifier rejected a proof. The message names the check that failed. */
export class Refused extends Error {}

/** The verifier could not read its input, so the input is neither proved nor disproved. */
export class Unreadable extends Refused {}

/**
 * Throws `Refused` with the message `why` unless the condition holds.
 *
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
 * Runs a parser, and converts its `Refused` into `Unreadable`.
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
