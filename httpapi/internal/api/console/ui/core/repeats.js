// Keeps a dialog, and the page that it uncovers, from taking input that was meant for what was on the screen before.
//
// The second tap of a double tap arrives after the first has had its effect. By then another dialog, a refusal that
// asks to confirm again, or the page behind may have a button under the finger. Disabling them for a moment would also
// stop a quick user. So a tap is dropped only if it comes before anyone can have read the screen, and the pointer has
// not moved since the previous tap.

const REACTION_TIME = 500; // milliseconds, which is also the usual limit of a double click
const TAP_RADIUS = 40; // pixels by which two taps of a finger may differ

/** @type {MouseEvent | undefined} */
let lastTap;
let changedAt = -Infinity;
let isKeyFresh = true; // whether the key that is down was pressed after the change

/** Notes that a dialog has appeared, has closed, or now asks something else. */
export function noteDialogChange() {
  changedAt = performance.now();
  isKeyFresh = false;
}

/** @type {(event: Event) => void} */
function drop(event) {
  event.preventDefault();
  event.stopPropagation();
}

addEventListener("click", (event) => {
  if (event.detail === 0) return; // it comes from the keyboard or a script
  const previous = lastTap;
  lastTap = event;
  const isInPlace = previous && Math.hypot(event.clientX - previous.clientX, event.clientY - previous.clientY) <= TAP_RADIUS;
  if (!isInPlace || event.timeStamp - changedAt >= REACTION_TIME) {
    changedAt = -Infinity; // the user has seen the change, and may now double-click
    return;
  }
  changedAt = Math.max(changedAt, event.timeStamp); // an impatient user taps more than twice
  drop(event);
}, true);

addEventListener("keydown", (event) => {
  if (!event.repeat) isKeyFresh = true;
  else if (!isKeyFresh) drop(event);
}, true);
