// The keyboard in the list of keys, after WAI-ARIA's list box.

/** @typedef {import("./pages.js").Entry} Entry */

/**
 * @typedef {object} Commands
 * @property {() => import("./source.js").Source} source
 * @property {(entry: Entry) => void} open
 * @property {() => void} up goes to the directory above, or ends a search
 * @property {(entry: Entry) => void} remove
 * @property {(text: string) => void} seek goes to the first name that begins with the text
 */

const TYPING_PAUSE = 1000; // milliseconds after which a letter begins a new name

/**
 * @param {import("./list.js").List} list
 * @param {Commands} commands
 */
export function bindKeyboard(list, commands) {
  let typed = "";
  let lastKey = 0;
  list.element.addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.key === "Shift") return;
    const source = commands.source();
    const entry = source.entries[list.active()];
    /** @type {(rows: number) => () => void} */
    const move = (rows) => () => list.activate(list.active() + rows);
    const open = () => entry && commands.open(entry);
    const recent = event.timeStamp - lastKey < TYPING_PAUSE ? typed : "";
    const isLetter = [...event.key].length === 1 && event.key !== "/" && (event.key !== " " || recent !== "");
    [typed, lastKey] = [isLetter ? recent + event.key : "", event.timeStamp];
    /** @type {Record<string, (() => unknown) | undefined>} */
    const actions = {
      ArrowDown: move(1), ArrowUp: move(-1), PageDown: move(list.pageRows()), PageUp: move(-list.pageRows()), Home: move(-Infinity),
      Enter: open, " ": open, ArrowRight: open, ArrowLeft: commands.up, Backspace: commands.up,
      Delete: () => entry && commands.remove(entry),
      async End() {
        const interrupted = () => lastKey !== event.timeStamp || commands.source() !== source;
        await source.loadUntil?.(interrupted);
        if (!interrupted()) list.activate(Infinity);
      },
    };
    const action = isLetter ? () => commands.seek(typed) : actions[event.key];
    if (action) event.preventDefault();
    action?.();
  });
}
