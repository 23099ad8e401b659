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

/**
 * Opens an operation, fills in parameters, and sends the request.
 * @param {string} operation
 * @param {Record<string, string>} fields by the name of the parameter
 * @returns {Promise<string>} the body of the response
 */
async function execute(operation, fields) {
  const block = await until(() => document.querySelector(`.opblock[id$="-${operation}"]`));
  if (!block.classList.contains("is-open")) block.querySelector(".opblock-summary-control").click();
  const button = await until(() => block.querySelector("button.execute"));
  for (const [name, text] of Object.entries(fields)) {
    const selector = `[data-param-name="${name}"], [data-property-name="${name}"]`;
    const row = await until(() => block.querySelector(selector));
    if (block.querySelectorAll(selector).length > 1) return `${name} has two fields`;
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

async function run() {
  (await until(() => document.getElementById("operations-tag-keys"))).click(); // sections begin closed
  const answers = [
    await execute("setKey", {}),
    await execute("createInOrder", {}),
    await execute("setKey", { value: "typed", ttl: "1000" }),
    await execute("setKey", { value: "a=b&c", raw: "true" }),
    await execute("setKey", { raw: "false", refresh: "true" }),
  ];
  document.querySelector('[data-tag="flat keys"]').click();
  await execute("putFlatKey", {});
  answers.push(await execute("getFlatKey", {})); // the page adds the defaults of a search
  return answers.map((text) => {
    const { node } = text.startsWith("{") ? JSON.parse(text) : {};
    return node ? [node.key.replace(/\d+$/, "N"), node.value, node.ttl ? "expires" : "stays"].join(" ") : text;
  });
}

run().catch((error) => [String(error)]).then((lines) => fetch("/report", { method: "POST", body: lines.join("\n") + "\n" }));
