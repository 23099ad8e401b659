// Runs in the page for value_modules_e2e_test.go, and returns what is wrong.
(async () => {
  const modules = ["core/bytes", "views/value/diff", "views/value/diffview", "views/value/fields", "views/value/text"];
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
  check("rows of a large diff", m.diffView(m.toBytes(a.join("\n")), m.toBytes(b.join("\n"))).querySelectorAll(".diff-row").length <= 200, true);
  for (const [before, after, shown] of [["a\n", "a", "no final newline"], ["a\n", "a\r\n", "\\r"], ["a", "\ufeffa", "\\ufeff"], ["😀", "😁", "😁"]]) {
    check(["shown", before, after], [...m.diffView(m.toBytes(before), m.toBytes(after)).querySelectorAll("ins *")].some((e) => e.textContent === shown), true);
  }

  for (const [original, edited, want] of [
    ["a\r\nb\r\n", "a\nx\nb\n", "a\r\nx\r\nb\r\n"],
    ["a\r\nb\nc\r\n", "a\nB\nc\n", "a\r\nB\nc\r\n"],
    ["a\r\nb\nc\rd", "b\nc\nd", "b\nc\rd"],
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

  for (const [text, want] of [["", undefined], ["90", 90], ["1h 30m", 5400], ["2d", 172800], ...["0", "-1", "1.5h", "5ms", "1 2", "1e3"].map((bad) => [bad, "refused"])]) {
    check(["TTL", text], await (async () => m.parseTTL(text))().catch(() => "refused"), want);
  }
  return faults.slice(0, 20);
})();
