// Writes the manifest and the entry points of the package into the directory that its argument names.
//
// Jest can load only CommonJS, so tsc compiles src into cjs. If import loaded src, a process
// that uses both would have two copies of each class, and instanceof would miss errors. So import gets a wrapper around
// cjs. Bundlers get src in both cases, through the condition "module", because a bundle in ESM format cannot require
// Node's own modules.

import fs from "node:fs";
import process from "node:process";

import * as library from "./src/index.js";

const directory = process.argv[2];
const { publishConfig, ...manifest } = JSON.parse(fs.readFileSync(new URL("package.json", import.meta.url), "utf8"));

const files = {
  "package.json": JSON.stringify({ ...manifest, ...publishConfig }, null, 2),
  "cjs/package.json": JSON.stringify({ type: "commonjs" }),
  "index.js": `export { ${Object.keys(library).join(", ")} } from "./cjs/index.js";`, // export * would add __esModule
  "index.d.ts": 'export * from "./cjs/index.js";',
};
for (const [name, text] of Object.entries(files)) {
  fs.writeFileSync(`${directory}/${name}`, text + "\n");
}
