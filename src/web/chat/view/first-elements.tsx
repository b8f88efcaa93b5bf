/* The elements that the sign-in page needs. They have their own file, so that the first visit does not load the others. */
import type { ComponentChildren, JSX, RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { say } from '../words/say.ts';

/** The SVG path data of the close icon. */
export const CLOSE = 'M6 6l12 12M18 6L6 18';

/** Draws an icon's path. */
export const Glyph = ({ name, path }: { readonly name: string; readonly path: string }): JSX.Element => (
  <svg class={`icon icon-${name}`} viewBox="0 0 24 24" aria-hidden="true" focusable="false">
    <path d={path} />
  </svg>
);

/** Selects text fields. Excludes controls that a stray key would change, such as checkboxes and dates. */
export const TEXT_FIELD_SELECTOR =
  'input:not([type=radio], [type=checkbox], [type=datetime-local], [type=time], [type=file], [readonly]), textarea:not([readonly])';

interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
}

/**
 * Shows a `<dialog>` as a modal, and calls `onClose` as soon as it closes. The browser's `close` event comes a frame later. By then the user may have
 * opened the next dialog, which it would close.
 */
export function useModal(onClose: () => void): RefObject<HTMLDialogElement | null> {
  const element = useRef<HTMLDialogElement>(null);
  const latest = useRef(onClose);
  latest.current = onClose;
  useLayoutEffect(() => {
    const dialog = element.current;
    if (dialog === null) return;
    dialog.showModal();
    new MutationObserver(() => latest.current()).observe(dialog, { attributeFilter: ['open'] });
  }, []);
  return element;
}

/**
 * A modal dialog. The browser traps the focus, closes it on Escape, and restores the focus. The first field gets the focus. Without one, the dialog
 * itself does, so that no key presses a button.
 */
export function Dialog({ title, onClose, children }: DialogProps): JSX.Element {
  const element = useModal(onClose);
  useLayoutEffect(() => {
    const card = element.current;
    const field = hasKeyboard() ? card?.querySelector<HTMLElement>(TEXT_FIELD_SELECTOR) : null;
    (field ?? card)?.focus();
  }, []);
  return (
    <dialog
      ref={element}
      aria-label={title}
      tabIndex={-1}
      onClick={({ target }) => {
        // A click on the backdrop has the dialog itself as its target.
        if (target === element.current) element.current?.close();
      }}
    >
      <div class="dialog">
        <header>
          <h2 dir="auto">{title}</h2>
          <button class="round" type="button" title={say('close')} onClick={() => element.current?.close()}>
            <Glyph name="close" path={CLOSE} />
            <span class="for-readers">{say('close')}</span>
          </button>
        </header>
        {children}
      </div>
    </dialog>
  );
}

interface FieldProps {
  readonly label: string;
  readonly value: string;
  readonly onInput: (value: string) => void;
  readonly type?: 'text' | 'password' | 'email';
  /** The hint for password managers. */
  readonly autocomplete: string;
  readonly required?: boolean;
  readonly maxLength?: number;
}

/** A labelled input for a name, a password or a code. */
export function Field(props: FieldProps): JSX.Element {
  const { label, value, onInput, type, autocomplete, required = false, maxLength } = props;
  const attributes = {
    name: autocomplete,
    autocomplete,
    autocapitalize: 'none',
    spellcheck: false,
    required,
    maxLength,
    value,
    onInput: ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) =>
      onInput(currentTarget.value),
  } as const;
  return (
    <label class="field">
      {label}
      {type === 'password' ? (
        <input type="password" {...attributes} />
      ) : type === 'email' ? (
        <input type="email" {...attributes} />
      ) : (
        <input {...attributes} />
      )}
    </label>
  );
}

/** The greatest viewport height seen at each width, because a phone can be rotated. */
const heights = new Map<number, number>();

/** Records the viewport's height, and returns how many pixels of it are covered, usually by an on-screen keyboard. */
export const measureCoveredHeight = (): number => {
  const { width, height } = visualViewport ?? { width: innerWidth, height: innerHeight };
  const most = Math.max(height, heights.get(Math.round(width)) ?? 0);
  heights.set(Math.round(width), most);
  return most - height;
};

// Tests import this file without a DOM.
if ('document' in globalThis) {
  visualViewport?.addEventListener('resize', measureCoveredHeight);
  measureCoveredHeight();
}

/** Whether the device seems to have a hardware keyboard, so that fields can be focused automatically. An on-screen keyboard would cover the content. */
export const hasKeyboard = (): boolean =>
  matchMedia('(pointer: fine)').matches || !matchMedia('(any-pointer: coarse)').matches;
