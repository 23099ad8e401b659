// URLs are relative, so that the page also works below a path of a reverse proxy.
const base = new URL("..", location.href).href;
const formType = "application/x-www-form-urlencoded";

/**
 * @typedef {{$ref?: string, name?: string, example?: unknown}} Parameter
 * @typedef {{parameters?: Parameter[], requestBody?: {$ref?: string}}} Operation
 * @typedef {{schema: {properties: Record<string, object>}, example: Record<string, unknown>}} Form
 * @typedef {object} Spec The parts of the OpenAPI document that the page changes.
 * @property {{description: string}} info
 * @property {{url: string}[]} servers
 * @property {Record<string, Record<string, Operation>>} paths
 * @property {{parameters: Record<string, Parameter>, requestBodies: Record<string, {content: Record<string, Form>}>}} components
 * @typedef {{url: string, headers: Record<string, string>, body?: unknown}} SwaggerRequest
 */

/**
 * Adapts the document for reading and trying in a browser.
 * @param {Spec} spec
 * @returns {Spec}
 */
function adapt(spec) {
  spec.servers = [{ url: base }];
  // The page opens on the example; the conventions and the table of errors are one click away.
  spec.info.description = spec.info.description.replace(/^## (.+)([^]*)/m, "<details><summary>$1 and error codes</summary>$2\n</details>")
    .replaceAll("http://127.0.0.1:2379/", base);
  // Every GET has a HEAD; listing them would double the page.
  for (const item of Object.values(spec.paths)) delete item.head;
  // A form takes precedence over the query, so each parameter gets one field: the value in the form, all others in the query.
  for (const body of Object.values(spec.components.requestBodies)) {
    const form = body.content[formType];
    if (form) form.schema.properties = { value: { type: "string", example: form.example.value } };
  }
  for (const operation of Object.values(spec.paths).flatMap(Object.values)) {
    if (operation.requestBody) operation.parameters = operation.parameters?.filter((p) => p.$ref !== "#/components/parameters/value");
  }
  // The key of a POST is a directory, and the example of a PUT is not.
  spec.paths["/v2/keys/{key}"].post.parameters?.unshift({ ...spec.components.parameters.key, example: "example-jobs" });
  return spec;
}

/**
 * Sends the field "value" as the query asks: as the whole body with raw=true, and not at all with refresh=true.
 * @param {SwaggerRequest} request
 * @returns {SwaggerRequest}
 */
function fitBody(request) {
  if (request.headers["Content-Type"] !== formType || typeof request.body !== "string") return request;
  const query = new URL(request.url).searchParams;
  if (query.get("refresh") === "true") request.body = "";
  else if (query.get("raw") === "true") request.body = new URLSearchParams(request.body).get("value") ?? "";
  return request;
}

/** @returns {Promise<void>} */
async function start() {
  const response = await fetch(base + "openapi.json");
  if (!response.ok) throw new Error(await response.text());
  SwaggerUIBundle({
    dom_id: "#api",
    spec: adapt(await response.json()),
    requestInterceptor: fitBody,
    docExpansion: "none",
    defaultModelsExpandDepth: 0,
    deepLinking: true,
    tryItOutEnabled: true,
    validatorUrl: null,
  });
  document.getElementById("console").hidden = !(await fetch(base + "ui/", { method: "HEAD" })).ok;
}

start().catch((error) => {
  document.getElementById("api").textContent = `The API description could not be loaded: ${error.message}`;
});
