// URLs are relative, so that the page also works below a path of a reverse proxy.
const base = new URL("..", location.href).href;
const formType = "application/x-www-form-urlencoded";

// Adapts the document for reading and trying in a browser.
function adapt(spec) {
  spec.servers = [{ url: base }];
  // Every GET has a HEAD; listing them would double the page.
  for (const item of Object.values(spec.paths)) delete item.head;
  // Swagger UI fills form fields without an example with made-up values, such as dir=true.
  for (const body of Object.values(spec.components.requestBodies)) {
    const form = body.content[formType];
    for (const [name, field] of Object.entries(form?.schema.properties ?? {})) field.example = form.example[name] ?? "";
  }
  return spec;
}

// Swagger UI sends empty fields of a form. The server refuses an empty prevValue.
function dropEmptyFields(request) {
  if (request.headers["Content-Type"] === formType && typeof request.body === "string") {
    request.body = request.body.split("&").filter((field) => !field.endsWith("=")).join("&");
  }
  return request;
}

async function start() {
  const response = await fetch(base + "openapi.json");
  if (!response.ok) throw new Error(await response.text());
  SwaggerUIBundle({
    dom_id: "#api",
    spec: adapt(await response.json()),
    requestInterceptor: dropEmptyFields,
    deepLinking: true,
    tryItOutEnabled: true,
    validatorUrl: null,
  });
}

start().catch((error) => {
  document.getElementById("api").textContent = `The API description could not be loaded: ${error.message}`;
});
