// What the lists and pages of "In use" share: names, cells, figures and actions.

import { fetchJSON, urlOf } from "../../core/api.js";
import { fromBase64, percentEncode, printable, toBytes, toKey } from "../../core/bytes.js";
import { countdown, deadlineIn } from "../../core/countdown.js";
import { curlButton, quote } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { h } from "../../core/dom.js";
import { formatBytes, formatCount } from "../../core/format.js";
import { href, keyHref } from "../../core/router.js";
import { callers, mayBelow, readable } from "../../core/session.js";
import { badge, command, empty, lastingToast, linkGroup, notice, saveFile } from "../../core/widgets.js";
import { PREVIEW_CHECKED, looksSecret, mask } from "../value/secrets.js";
import { explained, select } from "./list.js";

/** @typedef {import("../../core/dom.js").Child} Child */
/** @typedef {{value?: string, valueBase64?: string}} Valued */

/**
 * One tab. Its id is also the name of its route below /v2, and of its directory.
 * @typedef {object} Use
 * @property {string} id
 * @property {string} title
 * @property {() => import("./list.js").List<any>} list
 * @property {(name: string, part?: string) => import("./list.js").List<any>} page
 */

// Counting reads every key, so a count ends at the server's default in a list, and later on the page of one item.
export const LIST_COUNT = 10_000, PAGE_COUNT = 1_000_000;

/** @type {(text: string) => boolean} whether it stays one part of a URL's path */
export const isName = (text) => !/\/|^\.{0,2}$/.test(text);

/** @type {(...names: string[]) => string} */
export const pathOf = (...names) => `v2/${names.map(percentEncode).join("/")}`;

/**
 * @param {string} id of a use
 * @returns {string[] | undefined} the names that the user may read; undefined if that is all
 */
export function readableNames(id) {
  if (mayBelow("v2", "read", `/${id}`)) return undefined;
  return readable("v2").filter(({ key, below }) => below && key.startsWith(`/${id}/`)).map(({ key }) => key.slice(id.length + 2)).filter(isName);
}

/**
 * @param {string} id of a use
 * @param {number} limit how many names to ask for, and so to count
 * @returns {Pick<import("./list.js").List<any>, "read" | "nameOf" | "filter">} for a user who may not list the names, it asks for each
 */
export function byName(id, limit) {
  return {
    filter: "name",
    nameOf: ({ name }) => name,
    async read(cursor, signal) {
      const names = readableNames(id);
      if (names) return { items: await Promise.all(select(names, cursor, String).map((name) => fetchJSON({ path: pathOf(id, name) }, signal))) };
      const page = await fetchJSON({ path: pathOf(id), query: { q: cursor.q || undefined, after: cursor.after, limit } }, signal);
      return { items: page[id], after: page.after };
    },
  };
}

/** @type {(id: string, name: string) => HTMLElement} */
export const pageLink = (id, name) => h("a", { class: "name", href: href("in-use", { list: id, name }) }, short(name));

/** @type {(api: import("../../core/api.js").Api, key: string, text?: string) => HTMLElement} */
export const keyLink = (api, key, text = key) => h("a", { class: "mono", href: keyHref(api, key) }, short(text));

/** @type {(text: string) => string} */
export const short = (text) => printable(text.replace(/^(.{120}).+/su, "$1…"));

/** @type {(text: string) => string} */
const sentence = (text) => `${printable(text.charAt(0).toUpperCase() + text.slice(1))}.`;

/** @type {(item: Valued) => string} of bytes, only the first */
export const valueOf = ({ value, valueBase64 = "" }) => value ?? toKey(fromBase64(valueBase64.slice(0, 800)));

/** @type {(name: string, item: Valued) => string | HTMLElement} the beginning of a job or a message, in the queue or topic of that name */
export const previewOf = (name, item) => (looksSecret(name, valueOf(item).slice(0, PREVIEW_CHECKED)) ? mask() : short(valueOf(item)));

const SHOWN_BYTES = 64 << 10;

/** @type {(text: string) => HTMLElement} */
export const wholeText = (text) => h("pre", { class: "whole-value", tabindex: 0 }, text.replace(/[^\n\t]+/g, printable));

/**
 * @param {string} noun
 * @param {Valued & {id: string, reason?: string}} item a job or a message, whose value never changes
 * @returns {HTMLElement} a button that shows more of the value than a row does, and offers it as a file
 */
export function showButton(noun, { id, value, valueBase64 = "", reason }) {
  const title = `The ${noun} ${short(id)}`;
  const onclick = () => {
    const bytes = value === undefined ? fromBase64(valueBase64) : toBytes(value);
    const failure = reason ? [h("h3", {}, "Reason for the failure"), wholeText(reason), h("h3", {}, "Value")] : [];
    const size = h("small", {}, bytes.length > SHOWN_BYTES && `The first ${formatBytes(SHOWN_BYTES)} of `, formatBytes(bytes.length));
    const aside = h("button", { type: "button", class: "quiet", onclick: () => saveFile(`${noun}-${id}`, bytes) }, "Download");
    openDialog({ title, content: [...failure, size, wholeText(toKey(bytes.subarray(0, SHOWN_BYTES)))], aside, wide: true });
  };
  return h("button", { title, "data-reason": reason, onclick }, "Show");
}

/**
 * @param {string} id of a use
 * @param {string} name
 * @param {Record<string, string | undefined>} parts by their titles
 * @param {string} [current]
 * @returns {HTMLElement} the choice between the lists of one item
 */
export function partLinks(id, name, parts, current) {
  return linkGroup("List", Object.entries(parts).map(([title, part]) => [title, href("in-use", { list: id, name, part }), part === current]), "segments");
}

/** @type {(ttl?: number) => Child} */
export const timeLeft = (ttl) => (ttl === undefined ? "none" : countdown(deadlineIn(ttl)));

/** @type {(count: number, atLeast?: boolean) => string} */
export const capped = (count, atLeast) => formatCount(count) + (atLeast ? "+" : "");

/** @type {(tone: import("../../core/widgets.js").Tone, text: string) => Child} a count that stands out unless it is 0 */
export const alarming = (tone, text) => (text === "0" ? text : badge(tone, text));

/**
 * @param {Record<string, Child>} values by their labels
 * @returns {HTMLElement}
 */
export function figures(values) {
  return h("dl", { class: "figures" }, Object.entries(values).map(([label, value]) =>
    h("div", { class: "card" }, h("dt", {}, label), h("dd", {}, h("strong", {}, typeof value === "number" ? formatCount(value) : value)))));
}

/**
 * @param {string} id of a use
 * @param {string} title what there is none of
 * @param {string} words of a command of witanctl that makes the first
 * @returns {HTMLElement}
 */
export function noneYet(id, title, words) {
  const server = urlOf({ path: "" }).slice(0, -1);
  const { user, method } = callers.v2;
  const line = ["witanctl", !/^http:\/\/(127\.0\.0\.1|localhost):2379$/.test(server) && `--endpoints ${quote(server)}`,
    method === "password" && `-u ${quote(user)}`, words];
  return empty(title, mayBelow("v2", "write", `/${id}`) && command(line.filter(Boolean).join(" ")));
}

/**
 * @param {string} dir
 * @param {string} what the user cannot do
 * @returns {HTMLElement | false} a notice, unless the user may write below dir
 */
export function readOnly(dir, what) {
  return !mayBelow("v2", "write", dir) && notice("plain", `To ${what}, sign in as a user with write permission for ${short(dir)}/*.`);
}

/**
 * @typedef {object} Action
 * @property {string} action the verb on the button
 * @property {string} title
 * @property {Child} [content] says what it means
 * @property {() => import("../../core/api.js").Call} call
 * @property {boolean} [danger]
 * @property {() => Promise<Child>} [describe] reads what the call would affect
 * @property {(error: unknown) => {warning: string}} [recover] turns an error that reports a partial success into a response, and throws any other
 */

/**
 * @param {Action} action
 * @param {() => void} refresh
 * @returns {HTMLElement} a button that asks, sends the call, and shows the warning of its response
 */
export function actionButton({ call, recover, ...form }, refresh) {
  const submit = async () => {
    const response = await fetchJSON(call()).catch(recover).catch((error) => Promise.reject(explained(error)));
    if (response?.warning) lastingToast(sentence(response.warning));
  };
  return h("button", {
    class: form.danger ? "danger" : undefined,
    title: form.title,
    "data-about": call().path + h("div", {}, form.content).textContent, // see redraw
    onclick: () => openDialog({ ...form, submit, aside: curlButton(call) }).then(refresh),
  }, form.action);
}
