/* The composer's row of buttons for markup, the toggle that hides it, and the shortcuts. */

import type { JSX, RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import { keyLabel } from '../navigation/switcher.tsx';
import { browserStorage } from '../session/device-storage.ts';
import { Icon } from '../ui/elements.tsx';
import { shortcutKey } from '../ui/shortcut-key.ts';
import { useSteadyValue } from '../ui/steady-value.ts';
import { toggleBlock, toggleLink, toggleMark, togglePrefix, type Selected } from './formatting.ts';
import { hasSlackMarkup, typeInto } from './text-editing.ts';

/** Each format. Its name is also that of its icon and its text. `keys` are pressed with Ctrl or ⌘. */
const FORMATS = [
  { name: 'bold', keys: 'B', edit: (selected: Selected) => toggleMark(selected, '**') },
  { name: 'italic', keys: 'I', edit: (selected: Selected) => toggleMark(selected, '*') },
  { name: 'struck', keys: 'Shift+X', edit: (selected: Selected) => toggleMark(selected, '~~') },
  { name: 'inlineCode', keys: 'E', edit: (selected: Selected) => toggleMark(selected, '`') },
  { name: 'codeBlock', keys: 'Shift+E', edit: toggleBlock },
  { name: 'link', keys: 'Shift+U', edit: toggleLink },
  { name: 'quote', keys: 'Shift+9', edit: (selected: Selected) => togglePrefix(selected, '> ') },
  { name: 'list', keys: 'Shift+8', edit: (selected: Selected) => togglePrefix(selected, '- ') },
] as const;

type Format = (typeof FORMATS)[number];

/** Applies a format as one step that undo can revert. */
function applyFormat(field: HTMLTextAreaElement, { edit }: Format): void {
  const { start, end, parts } = edit({
    text: field.value,
    start: field.selectionStart,
    end: field.selectionEnd,
  });
  typeInto(field, start, end, parts.join(''));

  const [before, selected] = parts;
  field.setSelectionRange(start + before.length, start + before.length + selected.length);
}

/** Applies the format whose shortcut was pressed in the field. Returns whether there is one. */
export function formatByShortcut(event: KeyboardEvent, field: HTMLTextAreaElement): boolean {
  // With Shift, the key of a digit types a sign that differs among layouts, so its place counts.
  const { code, ctrlKey, metaKey, altKey, shiftKey } = event;
  const key = /^Digit(\d)$/.exec(code)?.[1] ?? event.key;

  // The character is empty unless Ctrl or ⌘ is down. Shift is left out here, and compared below.
  const character = shortcutKey({ key, code, ctrlKey, metaKey, altKey, shiftKey: false }).toUpperCase();

  const format = FORMATS.find(({ keys }) => keys === (shiftKey ? `Shift+${character}` : character));
  if (format !== undefined) applyFormat(field, format);
  return format !== undefined;
}

/** Whether the field has the focus, or has passed it to another part of its composer. */
function useIsWriting(field: RefObject<HTMLTextAreaElement | null>): boolean {
  const [isWriting, setIsWriting] = useState(false);

  // The listeners go away with the composer's elements.
  useEffect(() => {
    const form = field.current?.form;
    setIsWriting(document.activeElement === field.current);
    field.current?.addEventListener('focus', () => setIsWriting(true));
    form?.addEventListener('focusout', ({ relatedTarget }) => {
      if (!form.contains(relatedTarget as Node | null)) setIsWriting(false);
    });
  }, []);
  return isWriting;
}

/** Where a composer is. The browser remembers for each whether the buttons are shown. */
export type Panel = 'conversation' | 'thread';

/** Returns whether the buttons are shown, and the function that toggles them. A thread starts without. */
function useIsShown(panel: Panel): readonly [boolean, () => void] {
  const key = `conclave.formatting.${panel}`;
  const [choice, setChoice] = useState(() => browserStorage('localStorage').getItem(key));
  const isShown = choice === null ? panel === 'conversation' : choice === 'shown';

  const toggle = (): void => {
    const next = isShown ? 'hidden' : 'shown';
    setChoice(next);
    browserStorage('localStorage').setItem(key, next);
  };
  return [isShown, toggle];
}

/** Handles a press on a button, so that the field keeps the focus, and a phone keeps its keyboard open. */
const keepFocus = (event: MouseEvent): void => event.preventDefault();

/** Returns the row of buttons, or null if it is hidden, and the button that toggles it. */
export function useFormatBar(
  field: RefObject<HTMLTextAreaElement | null>,
  panel: Panel = 'conversation',
): { readonly bar: JSX.Element | null; readonly toggle: JSX.Element } {
  const [isShown, toggle] = useIsShown(panel);
  // On a phone, the row comes and goes with the focus. That moves the messages, so a tap must end first.
  const isWriting = useSteadyValue(useIsWriting(field), 0);

  const label = say(isShown ? 'hideFormatting' : 'showFormatting');
  return {
    bar: isShown ? <FormatBar field={field} isWriting={isWriting} /> : null,
    toggle: (
      <button
        class={`round format-toggle ${isWriting ? '' : 'idle'}`}
        type="button"
        title={label}
        onMouseDown={keepFocus}
        onClick={toggle}
      >
        <Icon name="format" />
        <span class="for-readers">{label}</span>
      </button>
    ),
  };
}

interface FormatBarProps {
  readonly field: RefObject<HTMLTextAreaElement | null>;
  readonly isWriting: boolean;
}

/** The row of buttons. It is one tab stop, within which the arrow keys move. */
function FormatBar({ field, isWriting }: FormatBarProps): JSX.Element {
  const [tabStop, setTabStop] = useState(0);

  const onKeyDown = (event: KeyboardEvent & { readonly currentTarget: HTMLElement }): void => {
    const buttons = [...event.currentTarget.querySelectorAll('button')];
    const at = buttons.findIndex((button) => button === event.target);
    const next = { ArrowLeft: at - 1, ArrowRight: (at + 1) % buttons.length, Home: 0, End: -1 }[event.key];
    if (next === undefined && event.key !== 'Escape') return;

    event.preventDefault();

    // Escape returns to the field. The index -1 is the last button.
    const target = next === undefined ? field.current : buttons.at(next);
    target?.focus();
  };

  return (
    <div
      class={`format-bar ${isWriting ? '' : 'idle'}`}
      role="toolbar"
      aria-label={say('formatting')}
      onKeyDown={onKeyDown}
    >
      {FORMATS.map((format, index) => (
        <button
          key={format.name}
          type="button"
          tabIndex={index === tabStop ? 0 : -1}
          title={`${say(format.name)} (${keyLabel(`Ctrl+${format.keys}`)})`}
          onFocus={() => setTabStop(index)}
          onMouseDown={keepFocus}
          onClick={() => field.current !== null && applyFormat(field.current, format)}
        >
          <Icon name={format.name} />
          <span class="for-readers">{say(format.name)}</span>
        </button>
      ))}
    </div>
  );
}

/** Warns of markup that means something else in Slack. */
export const MarkupHint = ({ text }: { readonly text: string }): JSX.Element | null =>
  hasSlackMarkup(text) ? (
    <p class="hint">{say('Here, *one star* is italic. Type **bold** or ~~struck~~.')}</p>
  ) : null;
