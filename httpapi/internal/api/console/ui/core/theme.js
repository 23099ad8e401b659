// Light or dark. The system decides until the user does; that choice is all that the console stores.

import { fill, h } from "./dom.js";
import { icon } from "./icons.js";

const STORED = "witan-theme";
const systemDark = matchMedia("(prefers-color-scheme: dark)");

/** @returns {HTMLElement} a button that switches to the other theme */
export function themeButton() {
  const { dataset } = document.documentElement;
  const isDark = () => (dataset.theme ? dataset.theme === "dark" : systemDark.matches);
  const button = h("button", { class: "quiet" });
  const label = () => fill(button, icon(isDark() ? "sun" : "moon"), h("span", { class: "wide" }, isDark() ? "Light theme" : "Dark theme"));
  button.onclick = () => {
    const dark = !isDark();
    dataset.theme = dark === systemDark.matches ? "" : dark ? "dark" : "light";
    withStorage((storage) => storage.setItem(STORED, dataset.theme ?? ""));
    label();
  };
  withStorage((storage) => (dataset.theme = storage.getItem(STORED) ?? ""));
  systemDark.addEventListener("change", label);
  label();
  return button;
}

/** @param {(storage: Storage) => void} use */
function withStorage(use) {
  try {
    use(localStorage);
  } catch {
    // The browser forbids storage, so the choice lasts until the page is closed.
  }
}
