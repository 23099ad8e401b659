// The tab that shows a key's value, with what is known about it and the ways to take it out.

import { printable, toText } from "../../core/bytes.js";
import { countdown } from "../../core/countdown.js";
import { curlButton } from "../../core/curl.js";
import { fill, h, redraw } from "../../core/dom.js";
import { formatBytes, formatCount } from "../../core/format.js";
import { icon } from "../../core/icons.js";
import { may } from "../../core/session.js";
import { copyButton, linkGroup, saveFile } from "../../core/widgets.js";
import { fileButton } from "./fields.js";
import { typeOf } from "./kubernetes.js";
import { concealed } from "./secrets.js";
import { readCall, sameValue } from "./store.js";
import { formatsOf, viewer } from "./viewer.js";

/** @typedef {import("./store.js").Entry} Entry */

/**
 * @param {import("./panel.js").Panel} panel
 * @returns {{element: HTMLElement, show: (entry: Entry, format?: string) => void}}
 */
export function contentView({ api, key, link, replace }) {
  const choice = h("div"), box = h("div"), facts = h("dl", { class: "value-facts" });
  /** @type {{value: Uint8Array, formats: import("./viewer.js").Format[], format?: string}} */
  let shown = { value: new Uint8Array(), formats: [] };
  const copy = copyButton("Copy value", () => toText(shown.value) ?? "");
  const tools = h("div", { class: "row value-tools" }, copy,
    h("button", { class: "quiet", onclick: () => saveFile(printable(key.match(/[^/]+/g)?.pop() ?? "value"), shown.value) }, icon("download"), "Download"),
    may(api, "write", key) && fileButton("Upload", (value) => replace("Replace", value)),
    curlButton(() => readCall(api, key, undefined)));
  return {
    element: h("div", { class: "stack" }, facts, h("div", { class: "row spread" }, choice, tools), box),
    show(entry, wanted) {
      const { value } = entry;
      if (!shown.format || !sameValue(value, shown.value)) shown = { value, formats: formatsOf(value) };
      const format = shown.formats.find((f) => f.toLowerCase() === wanted) ?? shown.formats[0];
      if (format !== shown.format) {
        const top = shown.format ? 0 : box.firstElementChild?.scrollTop ?? 0; // a new value keeps the reader's place
        fill(box, concealed(key, [value], () => viewer(value, "Value", format), box.querySelector("details")?.open)).firstElementChild?.scrollTo(0, top);
      }
      shown.format = format;
      copy.hidden = !shown.formats.includes("Text");
      redraw(choice, linkGroup("Format", shown.formats.map((f) => [f, link({ format: f.toLowerCase() }), f === format]), "segments"));
      redraw(facts, factsOf(api, entry).map(([name, fact]) => fact && h("div", {}, h("dt", {}, name), h("dd", {}, fact))));
    },
  };
}

/** @type {(api: import("./store.js").Api, entry: Entry) => [string, import("../../core/dom.js").Leaf][]} */
function factsOf(api, { value, index, created, version, lease, deadline }) {
  const unit = api === "v2" ? "index" : "revision", type = typeOf(value);
  return [
    ["Kind", type && `${type.kind} (${type.apiVersion})`],
    ["Size", h("span", { title: formatCount(value.length, "byte") }, formatBytes(value.length))],
    ["Modified", `${unit} ${index}`],
    ["Created", `${unit} ${created}`],
    ["Version", version],
    ["Expires", deadline ? h("span", {}, "in ", countdown(deadline)) : lease ? "with its lease" : "never"],
    ["Lease", lease && h("code", { title: `${lease} in decimal` }, BigInt(lease).toString(16).padStart(16, "0"))],
  ];
}
