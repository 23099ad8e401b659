// Uses the page /docs/ as a person would, and reports to /report what the server has answered.

/**
 * Waits until find returns something.
 * @template T
 * @param {() => T} find
 * @returns {Promise<NonNullable<T>>}
 */
async function until(find) {
  for (;;) {
    const found = find();
    if (found) return found;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

/** Opens an operation, and returns its element. */
async function openOperation(operation) {
  const block = await until(() => document.querySelector(`.opblock[id$="-${operation}"]`));
  if (!block.classList.contains("is-open")) block.querySelector(".opblock-summary-control").click();
  await until(() => block.querySelector("button.execute"));
  return block;
}

/** Returns the names of the fields that a user sees. */
const shownFields = (block) => [...block.querySelectorAll("[data-param-name]")].filter((row) => row.checkVisibility()).map((row) => row.dataset.paramName);

/**
 * Opens an operation, fills in parameters, and sends the request.
 * @param {string} operation
 * @param {Record<string, string>} fields by the name of the parameter
 * @returns {Promise<string>} the body of the response
 */
async function execute(operation, fields) {
  const block = await openOperation(operation);
  const button = block.querySelector("button.execute");
  for (const [name, text] of Object.entries(fields)) {
    const selector = `[data-param-name="${name}"], [data-property-name="${name}"]`;
    const row = await until(() => block.querySelector(selector));
    if (block.querySelectorAll(selector).length > 1) return `${name} has two fields`;
    if (!row.checkVisibility()) return `${name} is hidden`;
    const field = row.querySelector("input, select");
    Object.getOwnPropertyDescriptor(Object.getPrototypeOf(field), "value").set.call(field, text);
    field.dispatchEvent(new Event("change", { bubbles: true }));
    field.dispatchEvent(new FocusEvent("focusout", { bubbles: true })); // the page takes typed text at once
  }
  const answer = () => block.querySelector(".live-responses-table .highlight-code pre")?.textContent;
  const before = answer();
  await new Promise(requestAnimationFrame);
  button.click();
  return until(() => answer() !== before && answer());
}

/** Lists the operations that order.js names, and that the document lacks. */
async function unknownNames() {
  const text = await (await fetch(base + "openapi.json")).text();
  return "unknown: " + JSON.stringify([...EVERYDAY, ...COMPATIBILITY].filter((id) => !text.includes(`"operationId":"${id}"`)));
}

/** Describes the page in a theme that the console has stored. */
function colours(theme) {
  localStorage.setItem("witan-theme", theme);
  applyTheme();
  const { color, fontFamily } = getComputedStyle(document.querySelector(".info .title"));
  return `${theme}: ${fontFamily.split(",")[0]} in ${color} on ${getComputedStyle(document.body).backgroundColor}`;
}

/** Reports a line of text, or the node in a response. */
async function report(text) {
  const { node } = text.startsWith("{") ? JSON.parse(text) : {};
  const line = node ? [node.key.replace(/\d+$/, "N"), node.value, node.ttl ? "expires" : "stays"].join(" ") : text;
  await fetch("/report", { method: "POST", body: line + "\n" });
}

/** A new user's first requests, with only the fields that are shown at first. */
async function writeReadAndWait() {
  const key = "shop/color";
  await report(await execute("setKey", { key, value: "blue & 绿" }));
  await report(await execute("getKey", { key }));
  let change;
  execute("getKey", { wait: "true" }).then((answer) => (change = answer));
  while (!change) await execute("setKey", { value: "red" }); // a write may overtake the request that waits
  await report(change);
}

async function run() {
  (await until(() => document.getElementById("operations-tag-keys"))).click(); // sections begin closed
  const setKey = await openOperation("setKey");
  const operations = [...document.querySelectorAll(".opblock")].map((block) => block.id.split("-").at(-1));
  await report(`${operations.slice(0, 3)} to ${operations.slice(-2)}`);
  await report(shownFields(setKey).join());
  await report(shownFields(await openOperation("getKey")).join());
  await report(await unknownNames());
  await report(colours("light"));
  await report(colours("dark"));
  await writeReadAndWait();

  await report(await execute("setKey", { key: "example-message", value: "Hello world" }));
  await report(await execute("createInOrder", {}));
  await report(await execute("setKey", { value: "typed", ttl: "1000" }));
  setKey.querySelector(".all-fields").click();
  await report(await execute("setKey", { value: "a=b&c", raw: "true" }));
  await report(await execute("setKey", { raw: "false", refresh: "true" }));

  document.querySelector('[data-tag="flat keys"]').click();
  await execute("putFlatKey", {});
  await report(await execute("getFlatKey", {})); // the page adds the defaults of a search
}

run().catch((error) => report(String(error)));
