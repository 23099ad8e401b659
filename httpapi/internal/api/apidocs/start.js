// URLs are relative, so that the page also works below a path of a reverse proxy.
const base = new URL("..", location.href).href;
const formType = "application/x-www-form-urlencoded";

/**
 * @typedef {{$ref?: string, name: string, required?: boolean, description?: string, example?: unknown}} Parameter
 * @typedef {{parameters?: Parameter[], requestBody?: {$ref?: string}, description?: string, responses: Record<string, {$ref?: string}>}} Operation
 * @typedef {Partial<Record<typeof METHODS[number] | "head", Operation>> & {parameters?: Parameter[]}} PathItem
 * @typedef {{content: Record<string, {example: Record<string, unknown>} | undefined>}} RequestBody
 * @typedef {object} Spec The parts of the OpenAPI document that the page changes.
 * @property {{description: string}} info
 * @property {{url: string}[]} servers
 * @property {Record<string, PathItem>} paths
 * @property {{parameters: Record<string, Parameter>, requestBodies: Record<string, RequestBody>, responses: Record<string, object>}} components
 * @typedef {{url: string, method: string, headers: Record<string, string>, body?: unknown, userFetch?: typeof fetchWithEnd}} SwaggerRequest
 * @typedef {{createElement: (type: unknown, props: object | null, ...children: unknown[]) => unknown, Fragment: unknown}} React
 */

const METHODS = /** @type {const} */ (["get", "put", "post", "patch", "delete"]);

const ENDLESS_PATHS = ["/v3/watch", "/v3/election/observe"];
const EVENT_STREAM = "text/event-stream";
const LISTENING_SECONDS = 3;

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
  // The key of a POST is a directory, and the example of a PUT is not.
  spec.paths["/v2/keys/{key}"].post?.parameters?.unshift({ ...spec.components.parameters.key, example: "example-jobs" });
  for (const [path, item] of Object.entries(spec.paths)) {
    delete item.head; // every GET has a HEAD; listing them would double the page
    for (const operation of METHODS.flatMap((method) => item[method] ?? [])) {
      arrangeFields(spec, operation, item.parameters ?? []);
      replaceForm(spec, operation);
      explainStream(spec, operation, path);
      joinErrors(operation);
    }
    delete item.parameters;
  }
  return spec;
}

/** @type {(ref: string) => string} the name of the component to which a reference points */
const componentName = (ref) => ref.slice(ref.lastIndexOf("/") + 1);

/**
 * Gives an operation its own copy of all parameters, with the most used first. Swagger UI would show those of the path last.
 * @param {Spec} spec
 * @param {Operation} operation
 * @param {Parameter[]} ofPath
 */
function arrangeFields(spec, operation, ofPath) {
  /** @type {(p: Parameter) => Parameter} */
  const resolve = (p) => ({ ...(p.$ref ? spec.components.parameters[componentName(p.$ref)] : p) });
  const own = (operation.parameters ?? []).map(resolve);
  const inherited = ofPath.map(resolve).filter((p) => !own.some((override) => override.required && override.name === p.name));
  operation.parameters = [...inherited, ...own].sort(compareFields);
}

/**
 * Removes the form of a v2 write, which repeats the query's parameters below all of them. fitBody puts the value back.
 * @param {Spec} spec
 * @param {Operation} operation
 */
function replaceForm(spec, operation) {
  const ref = operation.requestBody?.$ref;
  const form = ref && spec.components.requestBodies[componentName(ref)].content[formType];
  const value = operation.parameters?.find((p) => p.name === "value");
  if (!form || !value) return;
  delete operation.requestBody;
  value.example = form.example.value;
  value.description = `The value to write. This page sends it in a body of the type \`${formType}\`, which can also hold the other parameters of etcd.`;
}

/**
 * Lists the error statuses that have the same response in one row.
 * @param {Operation} operation
 */
function joinErrors(operation) {
  /** @type {Map<string, string[]>} the statuses by the reference to their response */
  const groups = new Map();
  for (const [status, { $ref }] of Object.entries(operation.responses)) {
    if (!$ref || Number(status) < 400) continue;
    groups.set($ref, [...groups.get($ref) ?? [], status]);
    delete operation.responses[status];
  }
  for (const [$ref, statuses] of groups) operation.responses[statuses.join(", ")] = { $ref };
}

/**
 * Tells of what fetchWithEnd does, if the operation can stream.
 * @param {Spec} spec
 * @param {Operation} operation
 * @param {string} path
 */
function explainStream(spec, operation, path) {
  const success = operation.responses["200"] ?? {};
  const response = success.$ref ? spec.components.responses[componentName(success.$ref)] : success;
  if (!ENDLESS_PATHS.includes(path) && !JSON.stringify(response).includes(EVENT_STREAM)) return;
  const note = `A stream does not end, so this page listens to it for ${LISTENING_SECONDS} seconds, and then shows what has arrived. To keep listening, use \`curl -N\`.`;
  operation.description = `${operation.description ?? ""}\n\n${note}`;
}

/**
 * Is fetch, but ends a stream, because Swagger UI shows only a response that is complete.
 * @param {string} url
 * @param {RequestInit} options
 * @returns {Promise<Response>}
 */
async function fetchWithEnd(url, options) {
  const response = await fetch(url, options);
  const isEndless = ENDLESS_PATHS.some((path) => url === base + path.slice(1))
    || new URL(url).searchParams.get("stream") === "true"
    || response.headers.get("Content-Type")?.startsWith(EVENT_STREAM);
  if (!isEndless || !response.ok) return response;
  const listening = new TransformStream({ start: (stream) => void setTimeout(() => stream.terminate(), 1000 * LISTENING_SECONDS) });
  return new Response(response.body?.pipeThrough(listening), response);
}

/**
 * Moves the value of a v2 write into the body: as a form, as the whole body with raw=true, and not at all with refresh=true.
 * @param {SwaggerRequest} request
 * @returns {SwaggerRequest}
 */
function fitBody(request) {
  const url = new URL(request.url);
  const query = url.searchParams;
  const value = query.get("value");
  if (value === null || !url.href.startsWith(base + "v2/keys")) return request;
  query.delete("value");
  request.url = url.href;
  if (query.get("refresh") === "true") return request;
  request.headers["Content-Type"] = formType;
  request.body = query.get("raw") === "true" ? value : new URLSearchParams({ value }).toString();
  return request;
}

/** A plugin for Swagger UI that puts a checkbox above the button Execute. page.css hides the rare fields until it is checked. */
const allFieldsSwitch = {
  wrapComponents: {
    /** @type {(execute: unknown, system: {React: React}) => (props: object) => unknown} */
    execute: (execute, { React }) => (props) => {
      const checkbox = React.createElement("input", { type: "checkbox" });
      const label = React.createElement("label", { className: "all-fields" }, checkbox, "Show all parameters");
      return React.createElement(React.Fragment, null, label, React.createElement(execute, props));
    },
  },
};

/** @type {(text: string) => boolean} */
function isOneJSONValue(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** A plugin for Swagger UI that shows a stream of JSON values as text. Swagger UI would report that it cannot parse them. */
const streamsAsText = {
  wrapComponents: {
    /** @type {(body: unknown, system: {React: React}) => (props: {content: unknown, contentType: string}) => unknown} */
    responseBody: (body, { React }) => (props) => {
      const isStream = /json/i.test(props.contentType) && typeof props.content === "string" && !isOneJSONValue(props.content);
      return React.createElement(body, isStream ? { ...props, contentType: "text/plain" } : props);
    },
  },
};

/** Applies the theme that the user has chosen in the console. Without a choice, the system decides. */
function applyTheme() {
  try {
    // eslint-disable-next-line no-restricted-syntax
    document.documentElement.dataset.theme = localStorage.getItem("witan-theme") ?? "";
  } catch {
    // The browser forbids storage.
  }
}

/** @type {(id: string) => HTMLElement} */
const element = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @returns {Promise<void>} */
async function start() {
  applyTheme();
  const response = await fetch(base + "openapi.json");
  if (!response.ok) throw new Error(await response.text());
  /** @type {(operation: {getIn: (path: string[]) => string}) => string} */
  const idOf = (operation) => operation.getIn(["operation", "operationId"]);
  Reflect.get(window, "SwaggerUIBundle")({
    dom_id: "#api",
    spec: adapt(await response.json()),
    plugins: [allFieldsSwitch, streamsAsText],
    /** @type {(a: Parameters<typeof idOf>[0], b: typeof a) => number} */
    operationsSorter: (a, b) => compareOperations(idOf(a), idOf(b)),
    /** @type {(request: SwaggerRequest) => SwaggerRequest} */
    requestInterceptor: (request) => Object.assign(fitBody(request), { userFetch: fetchWithEnd }),
    docExpansion: "none",
    defaultModelsExpandDepth: 0,
    deepLinking: true,
    syntaxHighlight: false, // its colours are fixed, and fit only one theme
    tryItOutEnabled: true,
    validatorUrl: null,
  });
  element("console").hidden = !(await fetch(base + "ui/", { method: "HEAD" })).ok;
}

start().catch((error) => {
  element("api").textContent = `The API description could not be loaded: ${error.message}`;
});
