// Topics, and the subscribers of one.

import { fetchJSON } from "../../core/api.js";
import { h } from "../../core/dom.js";
import { empty } from "../../core/widgets.js";
import { ROWS } from "./list.js";
import { LIST_COUNT, PAGE_COUNT, byName, capped, figures, noneYet, pageLink, pathOf, short } from "./parts.js";

/** @type {(topic: any, most: number) => string[]} */
const counts = (topic, most) => [topic.messageCount, topic.subscriberCount, topic.lag].map((count) => capped(count, topic.atLeast && count >= most));

/** @type {import("./parts.js").Use} */
export const topics = {
  id: "topics",
  title: "Topics",
  list: () => ({
    ...byName("topics", ROWS), noun: "topic", columns: ["Topic", "Messages", "Subscribers", "Most lag"],
    row: (topic) => [pageLink("topics", topic.name), ...counts(topic, LIST_COUNT)],
    none: () => noneYet("topics", "No topic to list", "publish news hello"),
  }),
  page: (name) => ({
    noun: "subscriber", filter: "name", columns: ["Subscriber", "Lag", "Position"], nameOf: (subscriber) => subscriber.name,
    async read({ q, after }, signal) {
      const topic = await fetchJSON({ path: pathOf("topics", name), query: { after, limit: 1000, maxCount: PAGE_COUNT } }, signal);
      const [Messages, Subscribers, lag] = counts(topic, PAGE_COUNT);
      const items = topic.subscribers.filter((/** @type {{name: string}} */ one) => one.name.includes(q));
      return { items, after: topic.after, above: figures({ Messages, Subscribers, "Most lag": lag }) };
    },
    row: (one) => [h("span", { class: "name" }, short(one.name)), capped(one.lag, one.atLeast), one.position.replace(/^0+(?=.)/, "")],
    none: () => empty("The topic has no named subscriber"),
  }),
};
