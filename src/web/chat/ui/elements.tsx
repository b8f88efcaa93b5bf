/*
 * The basic elements of the chat page (icons, avatars, dialogs and fields), and helpers that detect the kind
 * of keyboard.
 */

import {
  createContext,
  type ComponentChildren,
  type ComponentProps,
  type JSX,
  type MouseEventHandler,
} from 'preact';
import { useContext, useLayoutEffect } from 'preact/hooks';
import { initialsOf } from '../model/initials.ts';
import { isRoom, keyOf } from '../model/conversation.ts';
import { say } from '../i18n/say.ts';
import { OutageNotice } from './loading.tsx';
import { useModal } from './modal.ts';

/** The SVG path data of each icon. */
const PATHS = {
  back: 'M15 5l-7 7 7 7',
  send: 'M4 12l16-8-6 16-3-7z',
  clip: 'M8 12.5l6.5-6.5a3 3 0 0 1 4.2 4.2L10 19a5 5 0 0 1-7-7l8-8',
  plus: 'M12 5v14M5 12h14',
  clock: 'M12 7v5l3 2M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18',
  repeat: 'M17 3l3 3-3 3M4 11V9a3 3 0 0 1 3-3h13M7 21l-3-3 3-3M20 13v2a3 3 0 0 1-3 3H4',
  warning: 'M12 7.5v5.5M12 16.5h.01M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18',
  saved: 'M5 13l4 4L19 7',
  delivered: 'M2 13l4 4L16 7M11 16l1 1L22 7',
  edit: 'M4 20l1-5L16 4l4 4L9 19z',
  more: 'M12 5h.01M12 12h.01M12 19h.01',
  search: 'M10.5 4a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13M15.5 15.5L21 21',
  down: 'M12 5v14M6 13l6 6 6-6',
  smile: 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M9 10h.01M15 10h.01M8.5 14c1 1.5 2.2 2 3.5 2s2.5-.5 3.5-2',
  answer: 'M9 6L4 11l5 5M4 11h9c4 0 7 2 7 7',
  forward: 'M15 6l5 5-5 5M20 11h-9c-4 0-7 2-7 7',
  bookmark: 'M7 4h10v16l-5-4-5 4z',
  copy: 'M9 9h10v11H9zM5 15V4h10',
  link: 'M10 14a4 4 0 0 0 6 0l3-3a4 4 0 0 0-6-6l-1 1M14 10a4 4 0 0 0-6 0l-3 3a4 4 0 0 0 6 6l1-1',
  format: 'M2 18L7 5l5 13M3.7 14h6.6M21.5 11v7M21.5 14.5a3.5 3.5 0 1 0-7 0 3.5 3.5 0 0 0 7 0',
  bold: 'M7 5h6a3.5 3.5 0 0 1 0 7H7zM7 12h7a3.5 3.5 0 0 1 0 7H7z',
  italic: 'M10 5h8M6 19h8M14 5l-4 14',
  struck: 'M4 12h16M17 7c-1-3-10-3-10 1 0 5 10 3 10 8 0 4-9 4-10 1',
  inlineCode: 'M8 7l-5 5 5 5M16 7l5 5-5 5',
  codeBlock: 'M3 4h18v16H3zM10 9l-3 3 3 3M14 9l3 3-3 3',
  quote: 'M5 5v14M10 7h10M10 12h10M10 17h6',
  pin: 'M9 4h6l-1 6 4 4H6l4-4zM12 14v6',
  lock: 'M6 11h12v9H6zM8.5 11V8a3.5 3.5 0 0 1 7 0v3',
  bin: 'M5 7h14M9 7V4h6v3M7 7l1 13h8l1-13',
  fold: 'M5 9l7 7 7-7',
  close: 'M6 6l12 12M18 6L6 18',
  filter: 'M4 6h16M7 12h10M10 18h4',
  up: 'M12 19V5M6 11l6-6 6 6',
  unread: 'M4 6h10M4 6v12h16V11M4 7l8 6 4-3M19 4h.01',
  list: 'M9 6h11M9 12h11M9 18h11M4 6h.01M4 12h.01M4 18h.01',
  moon: 'M20 14.5A8.5 8.5 0 1 1 9.5 4a7 7 0 0 0 10.5 10.5',
  bell: 'M6 17h12l-1.5-2.5V11a4.5 4.5 0 0 0-9 0v3.5zM10.5 20h3',
  muted: 'M6 17h12l-1.5-2.5V11a4.5 4.5 0 0 0-9 0v3.5zM10.5 20h3M4 4l16 16',
  shield: 'M12 3l7 3v5c0 5-3 8-7 10-4-2-7-5-7-10V6z',
  person: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8M4 20c1-4 4-5 8-5s7 1 8 5',
  info: 'M12 11v5.5M12 7.5h.01M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18',
  star: 'M12 3.5l2.6 5.5 5.9.8-4.3 4.2 1 6-5.2-2.9L6.8 20l1-6-4.3-4.2L9.4 9z',
  leave: 'M10 4H5v16h5M10 12h10M16 8l4 4-4 4',
  compose: 'M11 5H5v14h14v-6M10 14l.7-3.2L18 3.5 20.5 6l-7.3 7.3z',
} as const;

export type IconName = keyof typeof PATHS;

/** A decorative icon. The text beside it, or the element around it, must provide the label. */
export function Icon({ name }: { readonly name: IconName }): JSX.Element {
  return (
    <svg class={`icon icon-${name}`} viewBox="0 0 24 24" aria-hidden="true" focusable="false">
      <path d={PATHS[name]} />
    </svg>
  );
}

interface IconButtonProps {
  readonly icon: IconName;
  readonly label: string;
  /** The ID of the element that describes what the button acts on. */
  readonly describedBy?: string;
  readonly onClick: MouseEventHandler<HTMLButtonElement>;
}

/** A round button that shows only an icon. Its label is a tooltip, and is read by screen readers. */
export const IconButton = ({ icon, label, describedBy, onClick }: IconButtonProps): JSX.Element => (
  <button class="round" type="button" title={label} aria-describedby={describedBy} onClick={onClick}>
    <Icon name={icon} />
    <span class="for-readers">{label}</span>
  </button>
);

/**
 * An error message. It is rendered even while empty, so that screen readers announce the text when it
 * appears.
 */
export const Problem = ({ text }: { readonly text: string }): JSX.Element => (
  <p class="problem" role="alert">
    {text}
  </p>
);

const TINTS = 16;

/**
 * Hashes a name to one of the colours in `avatar.css`. 31 and 9973 are just primes that spread the names.
 */
export function tintOf(name: string): number {
  let sum = 0;
  for (const character of keyOf(name)) sum = (sum * 31 + (character.codePointAt(0) ?? 0)) % 9973;
  return sum % TINTS;
}

interface AvatarProps {
  readonly name: string;
  /** The display name. */
  readonly shown?: string;
  /** For a group conversation, the initials of some members. */
  readonly letters?: string;
  readonly presence?: 'online' | 'offline';
}

/** Whether an account is a bot. */
export const IsBotContext = createContext<(name: string) => boolean>(() => false);

/** Renders an account's picture, if it has one. */
export const PortraitContext = createContext<(name: string) => JSX.Element | null>(() => null);

/**
 * An account's picture, or its initials on a coloured background. It is round for a person and square for a
 * bot. Screen readers skip it.
 */
export function Avatar({ name, shown = name, letters = '', presence = 'offline' }: AvatarProps): JSX.Element {
  const isBot = useContext(IsBotContext);
  const portrait = useContext(PortraitContext);
  const accountShape = isBot(name) ? 'square' : '';
  const shape = isRoom(name) ? 'room' : accountShape;
  return (
    <span class={`avatar tint-${tintOf(name)} ${shape}`} aria-hidden="true">
      <span class="letters">{letters || (isRoom(name) ? '#' : initialsOf(shown))}</span>
      {portrait(name)}
      {presence === 'online' && <span class="presence" />}
    </span>
  );
}

/** On-screen keyboards are taller than this. The accessory bar shown with a hardware keyboard is shorter. */
const MIN_KEYBOARD_HEIGHT_PX = 150;

/**
 * Whether a key came from a hardware keyboard, such as an iPad's. On-screen keyboards report no `code`, or
 * cover part of the page.
 */
export const isHardwareKey = ({ code }: Pick<KeyboardEvent, 'code'>): boolean =>
  hasKeyboard() ||
  (code !== '' && code !== 'Unidentified' && measureCoveredHeight() < MIN_KEYBOARD_HEIGHT_PX);

/** The `keyCode` of a key that an input method has handled. */
const IME_KEY_CODE = 229;

/**
 * Whether a key belongs to an input method, as for Chinese or Japanese. Enter then picks a word, and must not
 * send. Safari reports that key after the composition ends, when `isComposing` is already false. Only the old
 * `keyCode` still shows it (WebKit bug 165004).
 */
export const isImeKey = ({ isComposing, keyCode }: Pick<KeyboardEvent, 'isComposing' | 'keyCode'>): boolean =>
  isComposing || keyCode === IME_KEY_CODE;

/** Selects text fields. Excludes controls that a stray key would change, such as checkboxes and dates. */
export const TEXT_FIELD_SELECTOR =
  'input:not([type=radio], [type=checkbox], [type=datetime-local], [type=time], [type=file], [readonly]), textarea:not([readonly])';

interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
}

/**
 * A modal dialog. The browser traps the focus, closes it on Escape, and restores the focus. The first field
 * gets the focus. Without one, the dialog itself does, so that no key presses a button.
 */
export function Dialog({ title, onClose, children }: DialogProps): JSX.Element {
  const element = useModal(onClose);
  useLayoutEffect(() => {
    const card = element.current;
    const field = hasKeyboard() ? card?.querySelector<HTMLElement>(TEXT_FIELD_SELECTOR) : null;
    (field ?? card)?.focus();
  }, []);

  return (
    <dialog ref={element} aria-label={title} tabIndex={-1}>
      <div class="dialog">
        <header>
          <h2 dir="auto">{title}</h2>
          <IconButton icon="close" label={say('close')} onClick={() => element.current?.close()} />
        </header>
        {children}
        <OutageNotice />
      </div>
    </dialog>
  );
}

type InputFieldProps = ComponentProps<'input'> & {
  readonly label: string;
  readonly onText: (text: string) => void;
};

/** An `<input>` with its label. All other props become attributes of the input. */
export const InputField = ({ label, onText, ...attributes }: InputFieldProps): JSX.Element => (
  <label class="field">
    {label}
    <input {...attributes} onInput={({ currentTarget }) => onText(currentTarget.value)} />
  </label>
);

interface FieldProps {
  readonly label: string;
  readonly value: string;
  readonly onInput: (value: string) => void;
  readonly type?: 'text' | 'password' | 'email';
  /** The hint for password managers. */
  readonly autocomplete: string;
  readonly inputMode?: 'numeric';
  readonly required?: boolean;
  readonly maxLength?: number;
}

/** A labelled input for a name, a password or a code. */
export function Field(props: FieldProps): JSX.Element {
  const { onInput, ...attributes } = props;
  return (
    <InputField
      {...(attributes as InputFieldProps)}
      name={props.autocomplete}
      autocapitalize="none"
      spellcheck={false}
      onText={onInput}
    />
  );
}

/** The greatest viewport height seen at each width, because a phone can be rotated. */
const maxHeightByWidth = new Map<number, number>();

/**
 * Records the viewport's height, and returns how many pixels of it are covered, usually by an on-screen
 * keyboard.
 */
export const measureCoveredHeight = (): number => {
  const { width, height } = visualViewport ?? { width: innerWidth, height: innerHeight };
  const maxHeight = Math.max(height, maxHeightByWidth.get(Math.round(width)) ?? 0);
  maxHeightByWidth.set(Math.round(width), maxHeight);
  return maxHeight - height;
};

// Tests import this file without a DOM.
if ('document' in globalThis) {
  visualViewport?.addEventListener('resize', measureCoveredHeight);
  measureCoveredHeight();
}

/**
 * Whether the device seems to have a hardware keyboard, so that fields can be focused automatically. An
 * on-screen keyboard would cover the content.
 */
export const hasKeyboard = (): boolean =>
  matchMedia('(pointer: fine)').matches || !matchMedia('(any-pointer: coarse)').matches;

/** The sidebar's search field, while it has the focus. */
export const focusedSearchField = (): HTMLElement | null =>
  document.querySelector('.sidebar .search input:focus');
