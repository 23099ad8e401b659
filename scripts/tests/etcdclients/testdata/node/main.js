// Performs the steps that the test names on standard input (see doc.go).
"use strict";

const readline = require("node:readline");
const { setTimeout: delay } = require("node:timers/promises");

const steps = { ...require("./steps"), ...require("./disruptions") };

const TIMEOUT_MS = 60000;

// All steps named news-… are the function news. The others are named in camel case.
function find(step) {
  const name = step.startsWith("news-") ? "news" : step.replace(/-(.)/g, (_, letter) => letter.toUpperCase());
  return steps[name];
}

async function perform(step, args) {
  try {
    const outcome = await Promise.race([find(step)(...args), delay(TIMEOUT_MS, "timed out", { ref: false })]);
    return Array.isArray(outcome) ? outcome.join(" ") : String(outcome);
  } catch (error) {
    console.error(step, error);
    return `failed: ${error}`.replace(/\n/g, " ");
  }
}

async function main() {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [step, ...args] = line.split(" ");
    console.log(await perform(step, args));
  }
  process.exit();
}

main();
