/**
 * The number of consecutive writes that must name the same Raft leader before the client switches to that leader.
 * Writes that are spread over shards rarely reach it.
 */
const WRITES_TO_FOLLOW = 32;

/** The minimum milliseconds between two searches for the leader's address, which may be unlisted or unreachable. */
const SEARCH_PAUSE = 30_000;

/**
 * Selects one of the configured server addresses. Calls go to the current address until it fails, or until another one
 * is found to be the Raft leader. Servers name the leader only by its node id, so credentials are never sent to an
 * unlisted address.
 */
export class Servers {
  #all;
  #idOf;
  #current = 0;
  /**
   * The node id of the leader that the latest write response named; null if it named none.
   *
   * @type {string | null}
   */
  #leader = null;
  #namedInARow = 0;
  #nextSearch = 0;

  /**
   * @param {readonly string[]} addresses
   * @param {(server: string) => Promise<string | null>} idOf fetches a server's node id; null if that is unavailable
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
   * Fails over from `server` to the next address, unless another call has already done so.
   *
   * @param {string} server
   */
  avoid(server) {
    if (this.current === server) {
      this.#current = (this.#current + 1) % this.#all.length;
    }
  }

  /**
   * Records the leader that a write response names. After enough consecutive writes with the same leader, looks for the
   * leader's address in the background, and switches to it.
   *
   * @param {string} server the address that responded
   * @param {string | null} leader the leader's node id; null if the response names none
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
