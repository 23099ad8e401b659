// The half of actions_e2e_test.go that runs in the page. A function throws if the page is not ready for it, and is called again.
window.tester = (() => {
  const CONTROLS = "a[href], button, summary, input, select, textarea, label:has(input[type=file]), " +
    "[role=button], [role=tab], [role=treeitem], [role=option], [role=menuitem], [role=switch]";
  const FIELDS = "input, select, textarea";
  const squeeze = (text) => (text ?? "").replace(/\s+/g, " ").trim();
  const visible = (element) => element.checkVisibility({ visibilityProperty: true });
  // innerText puts a newline between the halves of a long name, which are shown without a gap.
  const textOf = (element) => squeeze([element, ...element.querySelectorAll(".halves")].filter((e) => e.matches(".halves"))
    .reduce((text, name) => text.replace(name.innerText, () => name.textContent), element.innerText ?? element.textContent));
  const fail = (message) => { throw new Error(message); };

  // The address changes at once, and the page hears of it later. Until then it shows the previous place.
  let shownHash = location.hash;
  addEventListener("hashchange", () => { shownHash = location.hash; });

  function rootOf(scope) {
    if (shownHash !== location.hash) fail("the page has not followed its address yet");
    let root = document.body;
    for (const { selector, row } of scope ?? []) {
      const found = [...root.querySelectorAll(selector ?? "tr, li, section, article, [role=row], [role=treeitem]")].filter(visible);
      const rows = row ? found.filter((e) => textOf(e).includes(row)) : found.slice(0, 1);
      root = rows.find((e) => !rows.some((inner) => inner !== e && e.contains(inner))) ?? fail(`there is no ${selector ?? row}`);
    }
    return root;
  }

  function namesOf(element) {
    const labels = [...element.labels ?? [], ...element.ariaLabelledByElements ?? []];
    const own = element.matches(FIELDS) ? element.placeholder : textOf(element);
    return [element.ariaLabel, own, element.title, ...labels.flatMap((l) => [textOf(l), l.firstChild?.textContent])].map(squeeze).filter(Boolean);
  }

  function usable(scope, kinds) {
    const modal = [...document.querySelectorAll("dialog:modal")].pop() ?? document;
    return [...rootOf(scope).querySelectorAll(kinds)].filter((e) => modal.contains(e) && visible(e) && !e.matches(":disabled, [aria-disabled=true]"));
  }

  function find(scope, name, kinds = CONTROLS) {
    const all = usable(scope, kinds);
    return all.find((e) => namesOf(e).includes(name)) ??
      all.find((e) => [...e.querySelectorAll("*")].some((part) => textOf(part) === name)) ??
      all.find((e) => namesOf(e).some((n) => n.includes(name))) ??
      fail(`there is no such control among ${JSON.stringify(all.slice(0, 60).map((e) => namesOf(e)[0]))}`);
  }

  // The page may move between aiming and clicking. A click that misses is swallowed, so that it can be repeated.
  let aimed = null;
  // The console drops a click that could be the second of a double click. A user would then pause, and click again.
  const PAUSE = 550;
  let isDropped = false, pausedUntil = 0;
  addEventListener("click", (event) => {
    if (!aimed || !event.isTrusted) return;
    if (event.composedPath().includes(aimed)) {
      isDropped = true;
      aimed.addEventListener("click", () => { isDropped = false; }, { capture: true, once: true });
      aimed = null;
    } else {
      event.preventDefault();
      event.stopImmediatePropagation();
    }
  }, true);

  // The system's clipboard is shared by all windows, and so by parallel tests.
  if (navigator.clipboard) navigator.clipboard.writeText = async (text) => { window.tester.clipboard = text; };
  addEventListener("copy", () => { window.tester.clipboard = String(getSelection()); });

  return {
    clipboard: null,
    text: (scope) => textOf(rootOf(scope)),
    shows(scope, texts, wanted) {
      const shown = textOf(rootOf(scope));
      for (const text of texts) if (shown.includes(squeeze(text)) !== wanted) fail(`${JSON.stringify(text)} is ${wanted ? "not" : "still"} shown`);
    },
    offers: (scope, name) => usable(scope, CONTROLS).some((e) => namesOf(e).includes(name)),
    aim(scope, name) {
      if (performance.now() < pausedUntil) fail("the console has dropped the last click");
      const element = find(scope, name);
      for (const block of ["nearest", "center"]) {
        element.scrollIntoView({ block, inline: "nearest", behavior: "instant" });
        const box = element.getClientRects()[0];
        const at = { x: box.x + box.width / 2, y: box.y + box.height / 2 };
        const hit = document.elementFromPoint(at.x, at.y);
        aimed = [element, ...element.labels ?? []].find((e) => e.contains(hit));
        if (aimed) return at;
      }
      return fail("something covers it");
    },
    missed() {
      if (isDropped) pausedUntil = performance.now() + PAUSE;
      const missed = isDropped || Boolean(aimed);
      aimed = null;
      isDropped = false;
      return missed;
    },
    select(scope, label) {
      const field = find(scope, label, FIELDS);
      field.focus();
      field.select();
    },
    value: (scope, label) => find(scope, label, FIELDS).value,
    holds(scope, label, text) {
      if (find(scope, label, FIELDS).value !== text.replaceAll("\r\n", "\n")) fail("the field holds another text");
    },
    choose(scope, label, text) {
      const list = find(scope, label, "select");
      list.selectedIndex = ([...list.options].find((o) => o.text === text) ?? fail(`there is no option ${text}`)).index;
      for (const type of ["input", "change"]) list.dispatchEvent(new Event(type, { bubbles: true }));
    },
    tabTowards: (scope, name) => (document.activeElement.compareDocumentPosition(find(scope, name)) & Node.DOCUMENT_POSITION_PRECEDING ? "Shift+Tab" : "Tab"),
    hasFocus(scope, name) {
      if (document.activeElement !== find(scope, name)) fail(`the focus is on ${namesOf(document.activeElement)[0]?.slice(0, 80)}`);
    },
  };
})();
