// Finds the currencies beside the amounts of a sum, exactly as the server does.

const NAME =
  /(?<!con|re)currency|w(ä|ae)hrung|(?<![a-z])(ccy|curr?|devise|divisa|mon?eda|[vw]aluta|valuutta|munt|měna)(?![a-z])|валюта|通貨|币种|货币/;
const FIELD_LENGTH_MAX = 100;
const VALUE_LENGTH_MAX = 24;
const KEPT = 5;
const LAST_NAME = /^((?:(?:[^".]+|(?:"[^"]*")+)\.)*)(.*)$/s;

/** The currency fields of one group. */
export class Currencies {
  /** @type {Map<string, string[]>} */
  #values = new Map();

  /**
   * @param {import("./fields.js").JsonNode[]} nodes of one entry
   * @param {string[]} amounts the paths of the fields that are added up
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

  /** @returns {Pick<import("../types.js").Group, "mixedCurrencies">} */
  warning() {
    const first = [...this.#values].sort(([one], [other]) => (one < other ? -1 : 1)).slice(0, KEPT);
    const mixed = first.filter(([, values]) => values.length > 1);
    return mixed.length > 0 ? { mixedCurrencies: Object.fromEntries(mixed) } : {};
  }
}
