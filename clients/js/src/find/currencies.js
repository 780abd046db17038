// Detects sums that mix currencies, by the same rules as the server.

/** Matches lower-case field names that denote a currency, in several languages. */
const NAME =
  /(?<!con|re)currency|w(ä|ae)hrung|(?<![a-z])(ccy|curr?|devise|divisa|mon?eda|[vw]aluta|valuutta|munt|měna)(?![a-z])|валюта|通貨|币种|货币/;
const FIELD_LENGTH_MAX = 100;
const VALUE_LENGTH_MAX = 24;
/** The maximum number of currency fields that a warning covers, and of values for each field. */
const KEPT = 5;
const LAST_NAME = /^((?:(?:[^".]+|(?:"[^"]*")+)\.)*)(.*)$/s;

/** Collects the values of the currency fields in one group of a search. */
export class Currencies {
  /**
   * The distinct values of each currency field, by the field's path.
   *
   * @type {Map<string, string[]>}
   */
  #values = new Map();

  /**
   * Records one entry's currency fields. A field counts only if its parent object also contains a summed field, at any
   * depth.
   *
   * @param {import("./fields.js").JsonNode[]} nodes the JSON nodes of the entry's value
   * @param {string[]} amounts the paths of the summed fields
   */
  add(nodes, amounts) {
    for (const { field, place, type, text } of nodes) {
      if (type !== "text" || place.endsWith("]") || field.length > FIELD_LENGTH_MAX || text.length > VALUE_LENGTH_MAX) {
        continue;
      }
      const [, parent = "", name = ""] = LAST_NAME.exec(field) ?? [];
      const value = text.replace(/^[^!-\uffff]+|[^!-\uffff]+$/g, "").toUpperCase();
      if (NAME.test(name.toLowerCase()) && /^\D+$/.test(value) && amounts.some((path) => path.startsWith(parent))) {
        this.#values.set(field, [...new Set(this.#values.get(field)).add(value)].sort().slice(0, KEPT));
      }
    }
  }

  /**
   * Returns the currency fields that have several values, or an empty object if there are none.
   *
   * @returns {Pick<import("../types.js").Group, "mixedCurrencies">}
   */
  warning() {
    const first = [...this.#values].sort(([one], [other]) => (one < other ? -1 : 1)).slice(0, KEPT);
    const mixed = first.filter(([, values]) => values.length > 1);
    return mixed.length > 0 ? { mixedCurrencies: Object.fromEntries(mixed) } : {};
  }
}
