// The half of audit_e2e_test.go that runs in the page: the contrast of text (WCAG 2.2 §1.4.3), and reflow (§1.4.10).
window.tester.audit = async () => {
  await new Promise(requestAnimationFrame); // the page gets its resize and media events before this
  for (const animation of document.getAnimations()) {
    if (Number.isFinite(animation.effect.getComputedTiming().endTime)) animation.finish();
  }

  // A canvas turns any CSS colour into sRGB.
  const pixel = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true });
  const known = new Map();
  function parse(color) {
    if (!known.has(color)) {
      pixel.clearRect(0, 0, 1, 1);
      pixel.fillStyle = "transparent";
      pixel.fillStyle = color;
      pixel.fillRect(0, 0, 1, 1);
      known.set(color, [...pixel.getImageData(0, 0, 1, 1).data].map((v) => v / 255));
    }
    return known.get(color);
  }
  const over = (below, color, opacity = 1) => below.map((v, i) => v + (parse(color)[i] - v) * parse(color)[3] * opacity);
  const linear = (v) => (v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4);
  const luminance = ([r, g, b]) => 0.2126 * linear(r) + 0.7152 * linear(g) + 0.0722 * linear(b);

  function backdrop(element) {
    const below = element.parentElement ? backdrop(element.parentElement) : { color: [1, 1, 1], opacity: 1 };
    const style = getComputedStyle(element);
    const opacity = below.opacity * style.opacity;
    return { color: over(below.color, style.backgroundColor, opacity), opacity };
  }

  // In a picture, the background of a text is the shapes that were drawn before it.
  function shapesBelow(text) {
    const box = text.getBoundingClientRect();
    const middle = new DOMPoint(box.x + box.width / 2, box.y + box.height / 2);
    return [...text.ownerSVGElement.querySelectorAll("rect, circle, ellipse, path, polygon")].filter((shape) =>
      shape.compareDocumentPosition(text) & Node.DOCUMENT_POSITION_FOLLOWING && shape.isPointInFill(middle.matrixTransform(shape.getScreenCTM().inverse())));
  }

  const faults = new Map(); // one example for each pair of colours
  function check(element, text, pseudo) {
    const box = element.getBoundingClientRect();
    if (box.width <= 1 || box.height <= 1 || !element.checkVisibility({ visibilityProperty: true, opacityProperty: true })) return;
    if (element.closest(":disabled, [aria-disabled=true]")) return;
    const style = getComputedStyle(element, pseudo);
    const drawn = element instanceof SVGElement;
    const { color, opacity } = backdrop(element);
    const back = (drawn ? shapesBelow(element) : []).map((s) => getComputedStyle(s)).reduce((c, s) => over(c, s.fill, s.fillOpacity * s.opacity), color);
    const ink = drawn ? style.fill : style.color;
    const [dark, light] = [luminance(back), luminance(over(back, ink, opacity))].sort((a, b) => a - b);
    const ratio = (light + 0.05) / (dark + 0.05);
    const large = parseFloat(style.fontSize) >= (style.fontWeight >= 700 ? 18.66 : 24);
    if (ratio < (large ? 3 : 4.5)) faults.set(ink + back, `${JSON.stringify(text.trim().slice(0, 40))} has a contrast of ${ratio.toFixed(2)} (${ink})`);
  }
  for (const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); walker.nextNode();) {
    if (walker.currentNode.data.trim()) check(walker.currentNode.parentElement, walker.currentNode.data);
  }
  for (const field of document.querySelectorAll("input:not([type=checkbox], [type=radio]), textarea, select")) {
    if (field.value) check(field, field.value);
    else if (field.placeholder) check(field, field.placeholder, "::placeholder");
  }

  for (const box of document.querySelectorAll("html, main, dialog[open]")) {
    if (box.scrollWidth > box.clientWidth + 1) faults.set(box, `<${box.localName}> overflows: ${box.scrollWidth} px in ${box.clientWidth}`);
  }
  return [...faults.values()];
};
