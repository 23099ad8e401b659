#!/usr/bin/env bash
# Installs the library from its tarball, checks the package, loads it in each way, and runs the example.
# See packages_test.go.
set -euo pipefail

tarballs=("$PACKAGES"/witan-kv-*.tgz)
echo '{"type": "module", "private": true}' >package.json
npm install --ignore-scripts --no-audit --no-fund --no-update-notifier --cache "$REPOSITORY/bin/tools/npm" \
  jest@30.5.2 esbuild@0.28.2 publint@0.3.25 @arethetypeswrong/cli@0.18.6 "${tarballs[0]}" >&2
node_modules/.bin/publint --strict "${tarballs[0]}" >&2
node_modules/.bin/attw "${tarballs[0]}" >&2
test -s node_modules/witan-kv/README.md

# Each marked line must be an error. It would compile if the declarations had decayed to any.
cp example example.ts
cat >types.ts <<'END'
import { Client, NotFoundError, WitanError, type Job, type Lease } from "witan-kv";

const c = new Client({ endpoints: ["127.0.0.1:1"] });
const lease: Lease = await c.lock("l", { timeout: 1000, signal: new AbortController().signal });
const error: WitanError = new NotFoundError("missing");
await c.queue("q").work((job: Job) => job.retry({ delayMs: 1000 }), { signal: lease.signal });
for await (const event of await c.watch("/a")) {
  // @ts-expect-error
  const value: number = event.node.value;
}
// @ts-expect-error
const token: string = lease.token;
// @ts-expect-error
const port: string = (await c.settings("/a")).getInteger("port");
// @ts-expect-error
await c.set("/a", "v", { ttl: 60 });
// @ts-expect-error
await import("witan-kv/src/session.js");
END
cat >required.cts <<'END'
import witan = require("witan-kv");

export const client = new witan.Client();
// @ts-expect-error
const token: Promise<string> = client.withLock("l", async (lease: witan.Lease) => lease.token);
END
cat >mixed.ts <<'END'
import type { Client } from "witan-kv";
import { client } from "./required.cjs";

const same: Client = client;
END
# Jest brings declarations of Node, which ours must not need.
compile() { tsc --strict --noEmit --typeRoots none --skipDefaultLibCheck --target es2022 "$@" >&2; }
compile --module node16 example.ts types.ts mixed.ts
compile --module es2022 --moduleResolution node example.ts types.ts

# Both forms must give the same names and the same classes, also in a bundle.
echo 'module.exports = require("witan-kv");' >required.cjs
cat >both.js <<'END'
import assert from "node:assert/strict";
import * as imported from "witan-kv";
import required from "./required.cjs";

assert.equal(typeof imported.Client, "function");
assert.deepEqual({ ...imported }, { ...required });
END
"$RUNTIME" both.js
for bundle in esm:bundle.mjs cjs:bundle.cjs; do
  node_modules/.bin/esbuild both.js --bundle --platform=node --format="${bundle%:*}" --outfile="${bundle#*:}" --log-level=warning
  "$RUNTIME" "${bundle#*:}"
done

cat >client.test.cjs <<'END'
const { Client, NotFoundError } = require("witan-kv");

test("the client works in Jest's sandbox", async () => {
  const c = new Client();
  try {
    await c.set("/jest/file", require("node:fs").readFileSync("package.json"));
    expect((await c.settingsFile("/jest/file", { parse: JSON.parse })).getBoolean("private")).toBe(true);
    await c.delete("/jest/file", { prevValue: (await c.get("/jest/file")).data });
    await expect(c.get("/jest/file")).rejects.toBeInstanceOf(NotFoundError);
  } finally {
    await c.close();
  }
});
END
"$RUNTIME" node_modules/.bin/jest --cacheDirectory "$PWD/jest-cache" --runInBand >&2

cp example example.js
"$RUNTIME" example.js
