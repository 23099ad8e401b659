// Topics, and the messages and subscribers of one.

import { fetchJSON } from "../../core/api.js";
import { h } from "../../core/dom.js";
import { empty } from "../../core/widgets.js";
import { ROWS } from "./list.js";
import { LIST_COUNT, PAGE_COUNT, byName, capped, figures, keyLink, noneYet, pageLink, partLinks, pathOf, previewOf, short, showButton } from "./parts.js";

/** @type {(topic: any, most: number) => string[]} */
const counts = (topic, most) => [topic.messageCount, topic.subscriberCount, topic.lag].map((count) => capped(count, topic.atLeast && count >= most));

/** @type {import("./parts.js").Use} */
export const topics = {
  id: "topics",
  title: "Topics",
  list: () => ({
    ...byName("topics", ROWS), noun: "topic", columns: ["Topic", "Messages", "Subscribers", "Maximum lag"],
    row: (topic) => [pageLink("topics", topic.name), ...counts(topic, LIST_COUNT)],
    none: () => noneYet("topics", "No topics found", "publish news hello"),
  }),
  page: (name, part) => (part === "subscribers" ? subscriberList(name) : messageList(name)),
};

/**
 * @param {any} topic
 * @param {string} [part]
 * @returns {HTMLElement[]} what stands above either list
 */
function summary(topic, part) {
  const [Messages, Subscribers, lag] = counts(topic, PAGE_COUNT);
  return [figures({ Messages, Subscribers, "Maximum lag": lag }), partLinks("topics", topic.name, { Messages: undefined, Subscribers: "subscribers" }, part)];
}

/** @type {(name: string) => import("./list.js").List<import("./parts.js").Valued & {id: string}>} */
const messageList = (name) => ({
  noun: "message", columns: ["Value", "Message", ""],
  async read({ after }, signal) {
    /** @type {(from: string | undefined, limit: number) => Promise<any>} */
    const page = (from, limit) => fetchJSON({ path: pathOf("topics", name, "messages"), query: { after: from, limit } }, signal);
    const [topic, { messages, position }] = await Promise.all([
      fetchJSON({ path: pathOf("topics", name), query: { limit: 1, maxCount: PAGE_COUNT } }, signal), page(after, ROWS)]);
    // Large values end a page early, so only a further read tells whether it is the last.
    const more = messages.length < topic.messageCount && (await page(position, 1)).messages.length > 0;
    return { items: messages, after: more ? position : undefined, total: topic.atLeast ? undefined : topic.messageCount, above: summary(topic) };
  },
  row: (message) => [h("span", { class: "mono" }, previewOf(name, message)), keyLink("v2", `/topics/${name}/${message.id}`, message.id), showButton("message", message)],
  none: () => empty("The topic has no messages"),
});

/** @type {(name: string) => import("./list.js").List<any>} */
const subscriberList = (name) => ({
  noun: "subscriber", filter: "name", columns: ["Subscriber", "Lag", "Position"], nameOf: (subscriber) => subscriber.name,
  async read({ q, after }, signal) {
    const topic = await fetchJSON({ path: pathOf("topics", name), query: { after, limit: 1000, maxCount: PAGE_COUNT } }, signal);
    const items = topic.subscribers.filter((/** @type {{name: string}} */ one) => one.name.includes(q));
    return { items, after: topic.after, above: summary(topic, "subscribers") };
  },
  row: (one) => [h("span", { class: "name" }, short(one.name)), capped(one.lag, one.atLeast), one.position.replace(/^0+(?=.)/, "")],
  none: () => empty("The topic has no named subscribers"),
});
