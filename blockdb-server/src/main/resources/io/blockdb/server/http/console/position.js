// Where the user was in each entry of the browser's history. The browser cannot restore that, because the rows come later.

/** @typedef {{lengths: Map<string, number>, top?: number, lefts?: number[], link?: string | null}} Position */

/** @type {Map<number, Position>} */
const positions = new Map();

/** @type {Position | undefined} That of the page on the screen, which stays while the next one loads. */
let onScreen;

history.scrollRestoration = "manual";

const grids = () => [...document.querySelectorAll("main .scroll")];

/** @returns {Position} */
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
