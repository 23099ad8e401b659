// "Copy as curl": the command that does what the console does.

import { credentialsFor, urlOf } from "./api.js";
import { toBase64, toBytes, toText } from "./bytes.js";
import { copyButton } from "./widgets.js";

/** @typedef {import("./api.js").Call} Call */

/**
 * @param {Call} call
 * @param {...string} options more words for curl, such as "-o" and a file
 * @returns {string} a command for a POSIX shell. It names the user, so that curl asks for the password
 */
export function curl(call, ...options) {
  const words = ["curl"];
  if (call.method && call.method !== "GET") words.push("-X", call.method);
  words.push(urlOf(call));
  const user = credentialsFor(call)?.user;
  if (user) words.push("-u", user);
  for (const [name, value] of Object.entries(call.headers ?? {})) words.push("-H", `${name}: ${value}`);
  let pipe = "";
  let { body } = call;
  if (call.json !== undefined) {
    words.push("-H", "Content-Type: application/json");
    body = toBytes(JSON.stringify(call.json).replace(UNSAFE, jsonEscape));
  }
  if (body) {
    const text = toText(body);
    if (text !== undefined && text.length <= LONGEST_ARGUMENT && text.search(UNSAFE) < 0) {
      words.push("--data-raw", text);
    } else {
      pipe = `echo ${toBase64(body)} | base64 -d | `;
      words.push("--data-binary", "@-");
    }
  }
  return pipe + [...words, ...options].map(quote).join(" ");
}

// Linux allows 128 KiB in one argument, and a character has up to three bytes.
const LONGEST_ARGUMENT = 40_000;

// Characters that a terminal would act on when they are pasted.
const UNSAFE = /(?!\n)\p{Cc}/gu;

/**
 * @param {string} character
 * @returns {string}
 */
function jsonEscape(character) {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/**
 * @param {string} word
 * @returns {string} as one word of a POSIX shell
 */
export function quote(word) {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/**
 * @param {() => Call | Call[] | Promise<Call | Call[]>} calls asked at each click
 * @param {...string} options as for curl
 * @returns {HTMLButtonElement}
 */
export function curlButton(calls, ...options) {
  return copyButton("Copy as curl", async () => [await calls()].flat().map((call) => curl(call, ...options)).join(" &&\n"), "terminal");
}
