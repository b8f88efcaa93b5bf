/*
 * Makes keys mean the same whether or not a reply has arrived. Enter after `@be` chooses Ben from a list, but
 * would send the message while that list is loading. So such a key waits for its reply. The keys that follow
 * it are held, as in a terminal, and all are then replayed in their order.
 *
 * Input that cannot be replayed, such as a click or a paste, cuts the wait short, and so does a timeout. The
 * key that has waited then acts on what the page knows, except for Enter in a form, which might send. The
 * held keys are typed, but send nothing.
 */

import { options } from 'preact';
import { MAX_WAIT_MS, type Wait } from '../session/waits.ts';
import { isImeKey, TEXT_FIELD_SELECTOR } from './elements.tsx';
import { hasCommandKey, hasTypingModifiers } from './shortcut-key.ts';

/** The keys that can be replayed, besides characters. */
const NAMED_KEYS = ['Enter', 'Tab', 'Backspace', 'Escape', 'ArrowUp', 'ArrowDown'];
const MODIFIERS = ['Shift', 'Control', 'Alt', 'AltGraph', 'Meta', 'CapsLock'];
const CUT_SHORT_EVENT = 'cutshort';
const INTERRUPTIONS = ['pointerdown', 'beforeinput', 'pagehide', CUT_SHORT_EVENT];

type Field = HTMLInputElement | HTMLTextAreaElement;

/** The replayed key that has already waited, and must act now. */
let keyAfterWait: Event | null = null;
/** The field whose Enter was dropped, with its text. Another Enter on that text acts without waiting. */
let dropped: { readonly field: Field; readonly text: string } | null = null;

/**
 * Postpones a key until a wait is over, and returns whether it did. The handler must then return, and gets
 * the key again later.
 */
export function postponeKey(event: KeyboardEvent, startWait: () => Wait): boolean {
  const isRepeated =
    event.key === 'Enter' && dropped?.field === event.target && dropped.text === dropped.field.value;
  dropped = null;

  const wait = event === keyAfterWait || isRepeated ? null : startWait();
  if (wait === null) return false;

  consume(event);
  holdKeys(wait, event);
  return true;
}

/** Holds the next keys until a wait is over, because its outcome decides where they go. */
export function holdKeys(wait: Promise<unknown>, postponed?: KeyboardEvent): void {
  const held: KeyboardEvent[] = [];
  const holding = new AbortController();

  const release = (how: 'in-full' | 'cut-short'): void => {
    if (holding.signal.aborted) return;
    holding.abort();

    // If the field is gone, its keys would act on another conversation.
    const field = postponed?.target as Field | undefined;
    const isFieldGone = field?.isConnected === false;
    if (how === 'cut-short' && postponed?.key === 'Enter' && field?.form) {
      dropped = { field, text: field.value };
    } else if (postponed !== undefined && !isFieldGone) {
      keyAfterWait = new KeyboardEvent('keydown', postponed);
      replay(keyAfterWait as KeyboardEvent, field);
    }

    for (const event of held) {
      if (how === 'in-full' && !isFieldGone) replay(new KeyboardEvent('keydown', event));
      else withRendering(() => typeKey(event));
    }
  };
  const cutShort = (): void => release('cut-short');

  const onKeyDown = (event: KeyboardEvent): void => {
    if (MODIFIERS.includes(event.key)) return;
    if (!canReplay(event)) return cutShort();
    consume(event);
    held.push(event);
  };

  const beforeOthers = { capture: true, signal: holding.signal };
  addEventListener('keydown', onKeyDown, beforeOthers);
  for (const type of INTERRUPTIONS) addEventListener(type, cutShort, beforeOthers);

  // A postponed key belongs to the view that the user is leaving. Other keys may follow only the navigation
  // with which their wait ends, and not one by the Back button.
  let isWaitOver = false;
  const onNavigation = (): void => {
    if (postponed !== undefined) cutShort();
    else setTimeout(() => isWaitOver || cutShort());
  };
  addEventListener('popstate', onNavigation, beforeOthers);

  setTimeout(cutShort, MAX_WAIT_MS);
  void wait.finally(() => {
    isWaitOver = true;
    // The page renders the reply before the next task.
    setTimeout(() => release('in-full'));
  });
}

/** Types the held text without sending it, because what it has waited for has failed. */
export const cutWaitShort = (): void => void dispatchEvent(new Event(CUT_SHORT_EVENT));

function consume(event: Event): void {
  event.preventDefault();
  event.stopImmediatePropagation();
}

/** Whether a key types a character. Other keys have longer names, such as `Enter`. */
export const isCharacter = (key: string): boolean => Array.from(key).length === 1;

function canReplay(event: KeyboardEvent): boolean {
  if (isImeKey(event) || (hasCommandKey(event) && event.key !== 'Enter')) return false;
  if (isCharacter(event.key)) return hasTypingModifiers(event);

  // A script cannot replay what a key does on a button, or how Tab moves the focus.
  const fields = event.key === 'Tab' ? 'textarea' : TEXT_FIELD_SELECTOR;
  return NAMED_KEYS.includes(event.key) && document.activeElement?.matches(fields) === true;
}

/** Passes a key to the page's handlers, and then does what the browser does only for a real key. */
function replay(event: KeyboardEvent, target = document.activeElement): void {
  withRendering(() => {
    if (target?.dispatchEvent(event) !== true) return;

    if (event.key === 'Escape') target.closest('dialog')?.close();
    else if (event.key === 'Enter' && target instanceof HTMLInputElement) target.form?.requestSubmit();
    else if (event.key === 'Enter' && target.matches('a.entry')) openEntry(target as HTMLAnchorElement);
    else typeKey(event);
  });
}

/**
 * Follows a list's link synchronously, so that the next key goes to its conversation. A plain click would
 * fire `hashchange` only later, and `pushState` fires none.
 */
function openEntry(link: HTMLAnchorElement): void {
  link.addEventListener('click', (click) => click.preventDefault(), { once: true });
  link.click();

  history.pushState(null, '', link.href);
  dispatchEvent(new HashChangeEvent('hashchange'));
}

/** Changes the text of the focused field as this key does. */
function typeKey({ key }: KeyboardEvent): void {
  const isLineBreak = key === 'Enter' && document.activeElement instanceof HTMLTextAreaElement;
  if (key === 'Backspace') document.execCommand('delete');
  else if (isLineBreak) document.execCommand('insertText', false, '\n');
  else if (isCharacter(key)) document.execCommand('insertText', false, key);
}

/** Runs an action with all the renders and effects that it causes, so that the next key finds them done. */
function withRendering(action: () => void): void {
  // Preact schedules renders and effects through its `options`. Here they are appended to `tasks` instead.
  // `debounceRendering` is normally absent, so restoring it takes an explicit `undefined`.
  const usual = { debounceRendering: undefined, ...options };
  const tasks = [action];
  const enqueue = (task: () => void): void => void tasks.push(task);

  Object.assign(options, { debounceRendering: enqueue, requestAnimationFrame: enqueue });
  try {
    for (const task of tasks) task();
  } finally {
    Object.assign(options, usual);
  }
}
