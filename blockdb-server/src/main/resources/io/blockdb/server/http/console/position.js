// Saves and restores the scroll position, focused link and list lengths for each entry of the browser's history. The
// browser cannot restore them itself, because the rows are loaded asynchronously.

/** @typedef {{lengths: Map<string, number>, top?: number, lefts?: number[], link?: string | null}} Position */

/** @type {Map<number, Position>} */
const positions = new Map();

/**
 * The position record of the visible page, which remains visible while the next page loads.
 * @type {Position | undefined}
 */
let onScreen;

history.scrollRestoration = "manual";

const grids = () => [...document.querySelectorAll("main .scroll")];

/**
 * Returns the position record of the browser's current history entry, creating it if necessary.
 * @returns {Position}
 */
export function currentPosition() {
  if (history.state === null) {
    history.replaceState(Math.random(), "");
  }
  const position = positions.get(history.state) ?? { lengths: new Map() };
  positions.set(history.state, position);
  return position;
}

export function savePosition() {
  const lefts = grids().map((grid) => grid.scrollLeft);
  Object.assign(onScreen ?? {}, { top: scrollY, lefts, link: document.activeElement?.getAttribute("href") });
}

export function restorePosition() {
  onScreen = currentPosition();
  const { top, lefts = [], link } = onScreen;
  if (top !== undefined) {
    [...document.links].find((one) => one.getAttribute("href") === link)?.focus({ preventScroll: true });
    for (const [i, grid] of grids().entries()) {
      grid.scrollLeft = lefts[i] ?? 0;
    }
    scrollTo(0, top);
  }
}
