// Runs in the page for value_modules_e2e_test.go, and returns what is wrong.
(async () => {
  const modules = ["core/bytes", "views/keys/names",
    ..."colors diff diffview dumpfile editor fields json kubernetes merge secrets text viewer".split(" ").map((name) => `views/value/${name}`)];
  const m = Object.assign({}, ...await Promise.all(modules.map((name) => import(new URL(`${name}.js`, document.baseURI)))));
  const faults = [];
  const check = (what, got, want) => {
    if (JSON.stringify(got) !== JSON.stringify(want)) faults.push(`${JSON.stringify(what)}: got ${JSON.stringify(got)}, want ${JSON.stringify(want)}`.slice(0, 500));
  };
  let seed = 1;
  const random = (n) => (seed = (seed * 48271) % 2147483647) % n;
  const some = (choices, most) => Array.from({ length: random(most + 1) }, () => choices[random(choices.length)]);

  const apply = (a, b, changes) => changes.reduceRight((lines, c) => [...lines.slice(0, c.a), ...b.slice(c.b, c.b + c.added), ...lines.slice(c.a + c.removed)], a);
  function fewestEdits(a, b) {
    let row = Array.from({ length: b.length + 1 }, (_, j) => j);
    for (const line of a) row = b.reduce((next, other, j) => [...next, line === other ? row[j] : Math.min(row[j + 1], next[j]) + 1], [row[0] + 1]);
    return row[b.length];
  }
  for (let i = 0; i < 2000; i++) {
    const a = some("abc", 12), b = some("abc", 12), changes = m.diff(a, b);
    check(["diff", a, b], apply(a, b, changes), b);
    check(["edits", a, b], changes.reduce((sum, c) => sum + c.removed + c.added, 0), fewestEdits(a, b));

    const bytes = Uint8Array.from(some([0, 10, 37, 47, 92, 120, 52, 49, 0x80, 0xa9, 0xb2, 0xbb, 0xbf, 0xc3, 0xed, 0xef, 0xf0, 0x9f, 0xff], 8)), key = m.toKey(bytes);
    check(["key", bytes], m.toBytes(m.percentDecode(m.percentEncode(key))), bytes);
    check(["base64", bytes], m.fromBase64(m.toBase64(bytes)), bytes);
    if (key && i < 500) check(["input", key], m.keyOf("v3", m.keyInput(key)), key);

    const text = some(["a", "b", "\n", "\r\n", "\r", "\ufeff"], 12).join("");
    check(["unedited", text], m.fromEditable(text, m.toEditable(text)), text);
  }
  check("a key like an escape", m.keyOf("v3", m.keyInput("\\x41\\u0041")), "\\x41\\u0041");

  // Without its bounds, this diff would take hours.
  const many = () => Array.from({ length: 300_000 }, () => String(random(2)));
  const a = many(), b = many();
  check("a large diff", apply(a, b, m.diff(a, b)).join("") === b.join(""), true);
  check("rows of a large diff", m.diffView("k", m.toBytes(a.join("\n")), m.toBytes(b.join("\n"))).querySelectorAll(".diff-row").length <= 200, true);
  for (const [before, after, shown] of [["a\n", "a", "no final newline"], ["a\n", "a\r\n", "\\r"], ["a", "\ufeffa", "\\ufeff"], ["😀", "😁", "😁"]]) {
    check(["shown", before, after], [...m.diffView("k", m.toBytes(before), m.toBytes(after)).querySelectorAll("ins *")].some((e) => e.textContent === shown), true);
  }

  for (const [original, edited, want] of [
    ["a\r\nb\r\n", "a\nx\nb\n", "a\r\nx\r\nb\r\n"],
    ["a\r\nb\nc\r\n", "a\nB\nc\n", "a\r\nB\nc\r\n"],
    ["a\r\nb\nc\rd", "b\nc\nd", "b\nc\rd"],
    ["blue\r", "one\ntwo\n", "one\ntwo\n"],
    ["blue\r", "blue\ngreen", "blue\ngreen"],
    ["a\rb\rc", "a\nb\nx\nc", "a\rb\nx\nc"],
    ["a\r", "a\n\nx", "a\n\nx"],
    ["\ufeffa", "x\na", "\ufeffx\na"],
  ]) check(["edited", original, edited], m.fromEditable(original, edited), want);
  const mixed = Array.from({ length: 9000 }, (_, i) => `${i % 2 ? "old" : "same"} ${i}${i % 3 ? "\n" : "\r\n"}`).join("");
  check("more edits than the diff follows", m.fromEditable(mixed, m.toEditable(mixed).replaceAll("old", "new")) === mixed.replaceAll("old", "new"), true);

  for (const [text, want] of [
    ['{"2":1e400,"1":-0.10,"1":12345678901234567890}', '{\n  "2": 1e400,\n  "1": -0.10,\n  "1": 12345678901234567890\n}'],
    [' [{ },[\n],"a \\" \\u0041,{\\\\"]', '[\n  {},\n  [],\n  "a \\" \\u0041,{\\\\"\n]'],
    ["{'a':1}", undefined], ["[1,]", undefined], ["42", undefined],
  ]) check(["JSON", text], m.isJSON(text) ? m.formatJSON(text) : undefined, want);
  check("deep JSON", m.formatJSON("[".repeat(50_000) + "]".repeat(50_000)).length < 1e7, true);
  check("a long string in JSON", m.formatJSON(`["${"\\n".repeat(700_000)}"]`).length, 1_400_008);

  const failure = (action) => {
    try {
      return void action();
    } catch (error) {
      return error.message;
    }
  };
  const JSON_BITS = ["{", "}", "[", "]", ",", ":", '"a"', '"a":', '"', "\\", "1", "0", "-", ".", "e", "null", " ", "\n"];
  const YAML_BITS = ["a", ":", ": ", "- ", " ", "\n", "#", '"', "'", "|", "[", "{", ",", "1", "\\", "\r", "\u2028"];
  for (let i = 0; i < 3000; i++) {
    const json = some(JSON_BITS, 6).join(""), yaml = some(YAML_BITS, 12).join("");
    check(["valid", json], !failure(() => [...m.tokensOf(json)]), !failure(() => JSON.parse(json)));
    check(["JSON's colours", json], m.jsonParts(json).map(([text]) => text).join(""), json);
    check(["YAML's colours", yaml], m.yamlParts(yaml).map(([text]) => text).join(""), yaml);
  }
  for (const [text, want] of [
    ['{\n  "a": 1\n  "b": 2\n}', 'Line 3, column 3: expected a comma or }, but found "b".'],
    ['{\r\n"😀": tru}', "Line 2, column 6: expected a value, but found tru."],
    ['{"a": 1,}', "Line 1, column 9: expected a name in double quotes, but found }."],
    ['["a\n"]', "Line 1, column 2: this string has no closing quote on the same line."],
    ["[[1]", "Line 1, column 5: expected a comma or ], but the text ends."],
  ]) check(["error", text], m.errorInJSON(text)?.message, want);

  for (const [stored, old, typed, want] of [
    ['{"2":1e400,"1":12345678901234567890,"a":1.50}', "1.50", "2", '{"2":1e400,"1":12345678901234567890,"a":2}'],
    ['{"a": 1, "b": [1, 2]}\n', '"a": 1', '"a": 1,\n"n":{"x":[]}', '{"a": 1, "n": {"x": []}, "b": [1, 2]}\n'],
    ['\ufeff{ "a" : 1,"b": { },  "c":3 }', "3", "4", '\ufeff{ "a" : 1,"b": { },  "c":4 }'],
    ['{\r\n\t"a":1\r\n}', "1", "2", '{\r\n\t"a":2\r\n}'],
    ['{"a":"x","b":[1]}\n', "x", 'x"', '{\n  "a": "x"",\n  "b": [\n    1\n  ]\n}'],
  ]) {
    const draft = m.newDraft({ value: m.toBytes(stored) });
    check(["not edited", stored], m.toText(m.valueOf(draft)), stored);
    check(["edited", stored], m.toText(m.valueOf({ ...draft, text: draft.text.replace(old, typed) })), want);
  }
  const added = (before, after) => [...m.diffView("k", m.toBytes(before), m.toBytes(after)).querySelectorAll("ins")].map((e) => e.textContent);
  check("JSON is formatted for comparison", added('{"a":1,"b":2}', '{"a":1,"b":3}'), ['  "b": 3']);
  check("unless only its spaces differ", added('{"a":1}', '{"a": 1}'), ['{"a": 1}']);

  const yaml = '# top\na: 1 # one\nurl: http://h/#x\nl:\n  - k: "v # w"\n    t: |\n      b: 2\n    f: {on: true}\n';
  check("YAML", m.yamlParts(yaml).filter(([text, color]) => text && color).map(([text, color]) => `${color[0]}=${text}`).join("|"),
    'c=# top|n=a|w=1|c= # one|n=url|s=http://h/#x|n=l|n=k|s="v # w"|n=t|s=      b: 2|n=f|n=on|w=true');
  check("formats", [yaml, "error: disk full", "a=1\nb=2", "Note: this\nis prose"].map((text) => m.formatsOf(m.toBytes(text))[0]), ["YAML", "Text", "Text", "Text"]);

  const varint = (n) => (n < 128 ? [n] : [n % 128 + 128, ...varint(Math.floor(n / 128))]);
  const field = (number, ...parts) => {
    const bytes = parts.flatMap((part) => (typeof part === "string" ? [...m.toBytes(part)] : part));
    return [...varint(number * 8 + 2), ...varint(bytes.length), ...bytes];
  };
  const object = (...fields) => Uint8Array.from([...m.toBytes("k8s\0"), ...field(1, field(1, "v1"), field(2, "Pod")), ...field(2, ...fields), ...field(3), ...field(4)]);
  const pod = object(
    field(1, field(1, "web"), field(2), field(5, "u"), field(8, [8], varint(1e9)), field(11, field(1, "app"), field(2, "shop"))),
    field(2, field(1, "hi"), [16, ...Array(9).fill(255), 1], [29, 1, 0, 0, 0], field(4, [255, 0]), field(5, "a\nb")));
  check("a pod", m.objectText(pod).split("\n"), [
    "apiVersion: v1", "kind: Pod", "metadata:", '  name: "web"', '  uid: "u"', "  creationTimestamp: 2001-09-09T01:46:40Z", "  labels:", '    app: "shop"',
    "2:", '  1: "hi"', "  2: -1", "  3: 0x00000001", "  4: ff 00 # 2 bytes", "  5: |", "    a", "    b",
  ]);
  check("a pod that is cut short", /could not be read/.test(m.objectText(pod.subarray(0, -9))), true);
  for (let i = 0; i < 300; i++) {
    const damaged = pod.map((byte) => (random(20) ? byte : random(256)));
    check(["damaged", [...damaged]], failure(() => m.viewer(damaged, "")), undefined);
  }
  check("a deep object", m.objectText(object(Array(300).fill().reduce((inner) => field(1, inner), []))).split("\n").length < 30, true);
  check("summaries", [pod, m.toBytes("a\n  b"), Uint8Array.of(255), m.toBytes("€".repeat(99))].map((value) => m.summaryOf("k", value).textContent), ["Pod (v1)", "a b", "binary", `${"€".repeat(66)}…`]);

  const tail = (name, ...others) => m.clippedName(name, others).lastChild.textContent;
  check("the end of a name", tail("checkout-api-worker-7d9f8b6c5d-x2k4p"), "7d9f8b6c5d-x2k4p");
  check("what tells names apart", tail("production-cluster-eu1-database-settings", "production-cluster-eu2-database-settings"), "eu1-database-settings");
  const parts = (name, ...others) => [...m.clippedName(name, others).children].map((part) => part.textContent);
  const db = (region, role, between = "") => `payment-gateway-${region}-${between}${role}-database-credentials`;
  check("two differences", parts(db("eu", "primary"), db("eu", "replica"), db("us", "primary")), ["payment-gateway-", "eu-primary-database-credentials"]);
  check("two that are far apart", parts(db("eu", "primary", "connection-settings-"), db("eu", "replica", "connection-settings-"), db("us", "primary")),
    ["payment-gateway-", "eu-connection-settings-", "primary-database-credentials"]);

  const dump = (nodes, root = "/a") => `{"format":"witan-dump/1","root":"${root}","nodes":[\n${nodes}\n],"index":1}`;
  const flat = (...parts) => dump(...parts).replace("dump/1", "dump/2").replace("index", "revision");
  const good = dump('{"key":"/a/b","value":1.10}');
  for (const bytes of [m.toBytes(`\ufeff${good.replaceAll("\n", "\r\n")}`), new Uint8Array(Uint16Array.from(`\ufeff${good}`, (c) => c.charCodeAt(0)).buffer)]) {
    check("a dump from Windows", m.readDump(bytes).nodes.map((node) => [node.key, m.toText(node.value)]), [["/a/b", "1.10"]]);
  }
  for (const [text, cause] of [
    ["", "is empty"], ['{"a":1}', "not a dump"], ["format: witan-dump/1\n", "is YAML"], [good.replace("/1", "/9"), "is unknown"],
    [good.slice(0, -3), "Line 3, column 10"], [good + good, "expected the end"], [good.replace(',"index":1', ""), "truncated"], [good.replace("1.10", '"\udce9"'), "not valid UTF-8 text"],
    [dump('{"key":"/b"}'), 'Line 2, column 1: the key "/b" is not below'], [dump('{"key":"/a/b"},{"key":"/a//b"}'), "occurs twice"],
    [dump('{"key":"/a/b","key":"/a/c"}'), "occurs twice"], [dump('{"key":"/a/b"},{"key":"/a/b-"},{"key":"/a/b/c"}'), "keys below it"],
    [dump('{"key":"/a/b","vaule":"1"}'), 'no field "vaule"'], [dump('{"key":"/a/b","value":{}}'), "must not be a list"], [dump('{"key":"/a/b","ttl":1.5}'), "whole number"],
    [dump('{"key":"/a/b","value":"*","encoding":"base64"}'), "not valid base64"], [flat('{"key":"/a/b","lease":"1f"}'), 'no "ttl"'],
    [flat('{"key":"/a/b","lease":"ffffffffffffffff","ttl":1}'), "63 bits"],
  ]) check(["a bad dump", text, failure(() => m.readDump(m.toBytes(text)))], failure(() => m.readDump(m.toBytes(text)))?.includes(cause), true);
  for (const [text, target, want] of [
    [dump('{"key":"/a","dir":true},{"key":"/a/b"}'), "/", ["/b"]], [dump('{"key":"/b"}', "/"), "/x", ["/x/b"]],
    [flat('{"key":"a"},{"key":"a//b"}', "a"), "x", ["x", "x//b"]], [flat('{"key":"/b"}', ""), "x/", ["x/b"]], [flat('{"key":"/b"}', ""), "", ["/b"]],
  ]) check(["moved", text, target], m.moved(m.readDump(m.toBytes(text)), target).map((node) => node.key), want);

  for (const [text, want] of [["", undefined], ["90", 90], ["1h 30m", 5400], ["2d", 172800], ...["0", "-1", "1.5h", "5ms", "1 2", "1e3"].map((bad) => [bad, "refused"])]) {
    check(["TTL", text], await (async () => m.parseTTL(text))().catch(() => "refused"), want);
  }
  for (const [want, keys, values] of [
    [true, "/app/db_password DBPASSWORD authTokenV2 dbPass /secrets/db api-key tls.key STRIPE_KEY privateKey .ssh/id_rsa",
      ['{"db":{"password":"x"}}', "a: 1\napi_key: x", "DB_PASS=x", "postgres://app:x@db/app", "-----BEGIN EC PRIVATE KEY-----"]],
    [false, "/key /keys/a tokenizer secretary bypass passport monkey id_rsa.pub",
      ['{"password":"","useToken": true,"secretName":"db"}', "http://db:80/a@b", "Forgot your password?", "-----BEGIN CERTIFICATE-----"]],
  ]) {
    for (const key of keys.split(" ")) check(["secret", key], m.looksSecret(key, "x"), want);
    for (const value of values) check(["secret", value], m.looksSecret("k", m.toBytes(value)), want);
  }
  return faults.slice(0, 20);
})();
