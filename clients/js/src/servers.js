/** So many writes in a row must name one leader. Writes that are spread over shards hardly ever do. */
const WRITES_TO_FOLLOW = 32;

/** The leader may have no address here, or one that fails. */
const SEARCH_PAUSE = 30_000;

/**
 * The addresses that the user has given. Calls go to one of them until it fails, or until another one turns out to lead.
 * Servers name the leader only by its id, so credentials never go to any other address.
 */
export class Servers {
  #all;
  #idOf;
  #current = 0;
  /** @type {string | null} */
  #leader = null;
  #namedInARow = 0;
  #nextSearch = 0;

  /**
   * @param {readonly string[]} addresses
   * @param {(server: string) => Promise<string | null>} idOf asks a server for its id; null if it does not say
   */
  constructor(addresses, idOf) {
    this.#all = addresses.map((address) => {
      if (!/^https?:\/\/[^?#@]+$/.test(address)) {
        throw new TypeError("an address must look like http://localhost:8080, without a query or a password");
      }
      return new URL(address).href.replace(/\/+$/, "");
    });
    this.#idOf = idOf;
  }

  get current() {
    return this.#all[this.#current];
  }

  /**
   * Moves on to the next server, unless another call has done so.
   *
   * @param {string} server
   */
  avoid(server) {
    if (this.current === server) {
      this.#current = (this.#current + 1) % this.#all.length;
    }
  }

  /**
   * Counts the leader that the answer to a write names. If it is time, it searches for that one in the background.
   *
   * @param {string} server the one that has answered
   * @param {string | null} leader null if it names none
   */
  written(server, leader) {
    if (server !== this.current) {
      return;
    }
    this.#namedInARow = leader === this.#leader ? this.#namedInARow + 1 : 1;
    this.#leader = leader;
    if (leader === null || this.#namedInARow < WRITES_TO_FOLLOW || performance.now() < this.#nextSearch) {
      return;
    }
    this.#nextSearch = performance.now() + SEARCH_PAUSE;
    this.#all.forEach(async (other, index) => {
      if (other !== server && (await this.#idOf(other)) === leader) {
        this.#current = index;
      }
    });
  }
}
