import { once } from "node:events";
import process from "node:process";

import express from "express";
import { Client } from "witan-kv";

const port = Number(process.env.PORT ?? 8080);
const stop = new AbortController();
process.on("SIGTERM", () => stop.abort());

const c = new Client();
const settings = await c.settings("/shop");
const color = () => settings.getString("color", "blue");

/** @param {import("witan-kv").Job} job Its value is a URL. */
async function deliver(job) {
  // job.signal aborts if the job is lost, but not on SIGTERM.
  const response = await fetch(job.value, { method: "POST", body: color(), signal: job.signal });
  if (!response.ok) {
    throw new Error(`the webhook has failed with ${response.status}`);
  }
}

const app = express();
app.get("/", (_, response) => response.json({ color: color() }));
const server = app.listen(port, "127.0.0.1");
try {
  await once(server, "listening");
  const registration = await c.register("shop", `127.0.0.1:${port}`);
  stop.signal.addEventListener("abort", () => registration.close()); // no new traffic while the last job runs
  await c.queue("webhooks").work(deliver, { maxTries: 3, signal: stop.signal });
} finally {
  await new Promise((resolve) => server.close(resolve));
  await c.close();
}
