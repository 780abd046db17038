// Loads the scripts of the page /check that need no browser, joined as the page joins them.

import { readFileSync } from "node:fs";

const folder = new URL("../../main/resources/io/blockdb/server/http/docs/", import.meta.url);
const joined = ["receipt.js", "bundle.js", "saved.js"]
  .map((name) => readFileSync(new URL(name, folder), "utf8").replace(/^import .*;\n/gm, ""))
  .join("\n");

// Without a package.json, Node.js takes only a data URL or another file name for a module.
export default await import("data:text/javascript;base64," + Buffer.from(joined).toString("base64"));
