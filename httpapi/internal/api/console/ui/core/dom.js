// Builds elements. A string always becomes a text node, so no key, value or name is ever markup.

/** @typedef {Node | string | number | false | null | undefined} Leaf */
/** @typedef {Leaf | Leaf[] | Leaf[][]} Child false, null and undefined are left out */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Attributes */

/**
 * Makes an HTML element. A function among the attributes is a listener ("onclick"). True sets an
 * attribute, and false omits it, except that "aria-" attributes get the word.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 * @returns {HTMLElementTagNameMap[T]}
 */
export function h(tag, attributes, ...children) {
  return fill(assign(document.createElement(tag), attributes), ...children);
}

/**
 * Is h for SVG.
 * @template {keyof SVGElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 * @returns {SVGElementTagNameMap[T]}
 */
export function svg(tag, attributes, ...children) {
  return fill(assign(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes), ...children);
}

/**
 * Replaces the content of an element.
 * @template {Element} E
 * @param {E} element
 * @param {...Child} children
 * @returns {E}
 */
export function fill(element, ...children) {
  const present = children.flat(2).filter((child) => child !== false && child !== null && child !== undefined);
  element.replaceChildren(...present.map((child) => (child instanceof Node ? child : String(child))));
  return element;
}

/**
 * Is fill for content that is drawn again and again. It keeps the nodes that have not changed, and so
 * the focus and the selection. A listener stays with its node, so an element must show, or name in an
 * attribute, all that its listener depends on.
 * @param {Element} element
 * @param {...Child} children
 */
export function redraw(element, ...children) {
  merge(element, fill(h("div"), ...children));
}

/**
 * @param {Element} shown
 * @param {Element} wanted gives away its children
 */
function merge(shown, wanted) {
  const nodes = [...wanted.childNodes];
  const chosen = wanted instanceof HTMLSelectElement ? wanted.selectedIndex : -1; // moving an option changes the choice of both lists
  nodes.forEach((node, i) => {
    const old = shown.childNodes[i];
    if (!old) {
      shown.append(node);
    } else if (old instanceof Element && node instanceof Element && old.cloneNode().isEqualNode(node.cloneNode())) {
      merge(old, node);
    } else if (!old.isEqualNode(node)) {
      const focused = old === document.activeElement; // such as a tab that has become the current one
      old.replaceWith(node);
      if (focused && node instanceof HTMLElement && node.tagName === "A") node.focus({ preventScroll: true });
    }
  });
  while (shown.childNodes.length > nodes.length) shown.lastChild?.remove();
  if (shown instanceof HTMLSelectElement && shown.selectedIndex !== chosen) shown.selectedIndex = chosen;
}

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes
 * @returns {E}
 */
function assign(element, attributes = {}) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") {
      element.addEventListener(name.slice("on".length), value);
    } else if (typeof value === "boolean" && !name.startsWith("aria-")) {
      element.toggleAttribute(name, value);
    } else if (value !== null && value !== undefined) {
      element.setAttribute(name, String(value));
    }
  }
  return element;
}
