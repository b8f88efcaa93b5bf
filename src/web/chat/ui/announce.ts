/*
 * Announces lines to screen readers, in a hidden log (a live region). The page has one log, and each modal
 * dialog has its own, because screen readers ignore everything behind a modal dialog.
 */

/** A log holds at most this many lines. Screen readers queue a line when it is added, so few are needed. */
const MAX_LINES = 10;
/** How long a line stays. After that, somebody who reads the whole page no longer comes across it. */
const LINE_LIFE_MS = 10_000;
/** A line that is younger than this may not have been picked up by the screen reader yet. */
const PICK_UP_MS = 300;

/** The page's log, followed by those of the open dialogs. */
const logs: HTMLElement[] = [];
const addedAt = new WeakMap<Element, number>();

/**
 * Has screen readers say a line once they are idle. It shows nothing, and also works while a dialog is open
 * or closing.
 * @returns a function that removes the line at once.
 */
export function announce(text: string): () => void {
  const line = document.createElement('p');
  line.textContent = text;
  addedAt.set(line, performance.now());
  append(line);

  const remove = (): void => line.remove();
  setTimeout(remove, LINE_LIFE_MS);
  return remove;
}

function append(line: Element): void {
  const log = logs.at(-1);
  log?.append(line);
  if (log !== undefined && log.childElementCount > MAX_LINES) log.firstElementChild?.remove();
}

/**
 * Adds a log to the page or to a modal dialog, which gets all lines from now on.
 * @returns a function that removes the log, and passes its newest lines on to the one before it.
 */
export function addLog(parent: HTMLElement): () => void {
  const log = document.createElement('div');
  log.className = 'for-readers';
  log.setAttribute('role', 'log');
  // The role implies this, but not in every screen reader.
  log.setAttribute('aria-live', 'polite');
  parent.append(log);
  logs.push(log);

  return () => {
    logs.splice(logs.indexOf(log), 1);
    log.remove();

    const isFresh = (line: Element): boolean => performance.now() - (addedAt.get(line) ?? 0) < PICK_UP_MS;
    for (const line of [...log.children].filter(isFresh)) append(line);
  };
}
