/*
 * Controls that the chat page's dialogs share: a confirmation button, a form's main button, a one-field form,
 * a copyable text, radio buttons, tabs and a popup. It also has `useDraftText`, which remembers a field's
 * text, and `moveInGrid` for arrow keys. `say` returns a translated text.
 */

import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import { copyText } from './clipboard.ts';
import type { Outcome } from '../session/chat-session.ts';
import { TEXT_FIELD_SELECTOR, hasKeyboard, Problem } from './elements.tsx';
import { useModal } from './modal.ts';

interface ConfirmButtonProps {
  /** The content of the button before it is pressed. */
  readonly children: ComponentChildren;
  /** The confirmation prompt, which explains the effect. */
  readonly question: string;
  /** The label of the button that confirms. */
  readonly yes: string;
  /** The label of the button that cancels. */
  readonly no?: string;
  /** The CSS class of the button before it is pressed. */
  readonly variant?: string;
  readonly onYes: () => void;
}

/** A button for something that cannot be undone. It explains the effect, and asks for confirmation. */
export function ConfirmButton(props: ConfirmButtonProps): JSX.Element {
  const { children, question, yes, no = say('cancel'), variant = 'danger', onYes } = props;
  const [isConfirming, setIsConfirming] = useState(false);

  const button = useRef<HTMLButtonElement>(null);
  const cancelButton = useRef<HTMLButtonElement>(null);
  const wasConfirming = useRef(false);
  useEffect(() => {
    // The focused button has just been replaced, so the focus must be moved. `wasConfirming` keeps the first
    // render from taking the focus.
    if (isConfirming) cancelButton.current?.focus();
    else if (wasConfirming.current) button.current?.focus();
    wasConfirming.current ||= isConfirming;
  }, [isConfirming]);

  if (!isConfirming)
    return (
      <button ref={button} type="button" class={variant} onClick={() => setIsConfirming(true)}>
        {children}
      </button>
    );
  return (
    <div class="confirmation" role="group" aria-label={question}>
      <p>{question}</p>
      <div class="form-actions">
        <button ref={cancelButton} type="button" class="button plain" onClick={() => setIsConfirming(false)}>
          {no}
        </button>
        {/* This button may appear under the pointer, between the two clicks of a double click. */}
        <Button
          variant="danger"
          onClick={oncePerDoubleClick(() => {
            setIsConfirming(false);
            onYes();
          })}
        >
          {yes}
        </Button>
      </div>
    </div>
  );
}

interface FormActionsProps {
  /** The main button's label. It is _Save_, unless the form does something other than change settings. */
  readonly label?: string;
  readonly variant?: 'primary' | 'danger';
  readonly disabled?: boolean;
  readonly isBusy?: boolean;
  /** What stands before the main button: a status, or other buttons such as _Cancel_. */
  readonly children?: ComponentChildren;
}

/** The last row of a form in a dialog. Its main button submits the form, and stands at the bottom right. */
export function FormActions(props: FormActionsProps): JSX.Element {
  const { label = say('save'), variant = 'primary', disabled = false, isBusy = false, children } = props;
  return (
    <div class="form-actions">
      {children}
      <Button variant={variant} type="submit" disabled={disabled}>
        {isBusy ? say('oneMoment') : label}
      </Button>
    </div>
  );
}

interface FieldFormProps {
  readonly label: string;
  /** The button's label, if it is not _Save_. */
  readonly button?: string;
  readonly value?: string;
  /** Distinguishes this field from others with the same label. */
  readonly scope?: string;
  /**
   * With `allowed`, an empty text is submitted too, and the field keeps its text afterwards. With `not-sent`,
   * an empty text is ignored, and the field is cleared after a success.
   */
  readonly empty?: 'allowed' | 'not-sent';
  readonly maxLength?: number;
  /** Returns a hint to show while the user types, or an empty string for none. */
  readonly hintFor?: (text: string) => string;
  /** Returns a second field that depends on the text. */
  readonly fieldFor?: (text: string) => ComponentChildren;
  readonly onSubmit: (text: string) => Promise<Outcome>;
  /** Further controls. With them, the button is the dialog's main one. Otherwise it is beside the field. */
  readonly children?: ComponentChildren;
}

/** A form with one text field and a submit button. It shows whether the command succeeded. */
export function FieldForm({
  label,
  button = say('save'),
  value = '',
  scope = '',
  empty = 'not-sent',
  maxLength,
  hintFor,
  fieldFor,
  onSubmit,
  children,
}: FieldFormProps): JSX.Element {
  const [text, setText, discardDraft] = useDraftText(`${scope} ${label}`, value);
  const [outcome, setOutcome] = useState<Outcome | null>(null);

  /** Mutable state, which `submit` reads again after it has waited. */
  const { current: form } = useRef({ text, isEdited: text !== value, submitted: new Set<string>() });
  form.text = text;

  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if ((text.trim() === '' && empty === 'not-sent') || form.submitted.has(text)) return;

    // The user may press Save for another control. An untouched text must not undo somebody else's change.
    if (!form.isEdited) return setOutcome({ kind: 'done' });

    form.submitted.add(text);
    const result = await onSubmit(text.trim());
    form.submitted.delete(text);
    setOutcome(result);

    const hasTypedSince = form.text !== text;
    if (result.kind === 'refused' || hasTypedSince) return;
    form.isEdited = false;
    discardDraft();
    if (empty === 'not-sent') setText('');
  };

  const status = <Status status={statusOf(outcome, say(button === say('save') ? 'savedNow' : 'done'))} />;

  return (
    <form class={children === undefined ? 'field-form' : 'stack'} onSubmit={(event) => void submit(event)}>
      <label class="field">
        {label}
        <input
          dir="auto"
          value={text}
          maxLength={maxLength}
          autocapitalize="none"
          onInput={({ currentTarget }) => {
            form.isEdited = true;
            setText(currentTarget.value);
            setOutcome(null);
          }}
        />
      </label>
      {hintFor !== undefined && (
        <p class="soft name-hint" role="status">
          {outcome === null ? hintFor(text) : ''}
        </p>
      )}
      {fieldFor?.(text)}
      {children}
      {children === undefined ? (
        <>
          <Button type="submit">{button}</Button>
          {status}
        </>
      ) : (
        <FormActions label={button}>{status}</FormActions>
      )}
    </form>
  );
}

/** A link or a secret to pass on, with a button that copies it. */
export function Copyable({ label, text }: { readonly label: string; readonly text: string }): JSX.Element {
  const [copied, setCopied] = useState('');
  return (
    <>
      <label class="field">
        {label}
        {text.includes('\n') ? (
          <textarea
            readOnly
            rows={5}
            wrap="off"
            value={text}
            onFocus={({ currentTarget }) => currentTarget.select()}
          />
        ) : (
          <input readOnly value={text} onFocus={({ currentTarget }) => currentTarget.select()} />
        )}
      </label>
      <Button onClick={() => void copyText(text).then((isDone) => setCopied(isDone ? text : ''))}>
        {say(copied === text ? 'copied' : 'copy')}
      </Button>
    </>
  );
}

/** The unsent text of dialog fields, by field key. */
const draftTexts = new Map<string, string>();

export const hasDraftText = (name: string): boolean => draftTexts.has(name);

/**
 * Text state that survives closing and reopening its dialog.
 * @param name a key that is unique among all fields.
 * @returns the text, its setter, and a function that discards the saved copy.
 */
export function useDraftText(
  name: string,
  value: string,
): readonly [string, (text: string) => void, () => void] {
  const [text, setText] = useState(draftTexts.get(name) ?? value);
  const onType = (typed: string): void => {
    setText(typed);
    if (typed === value) draftTexts.delete(name);
    else draftTexts.set(name, typed);
  };
  return [text, onType, () => void draftTexts.delete(name)];
}

/**
 * Returns the click handler of a toggle whose label changes with the reply. The second click of a double
 * click would undo the first, but only on a fast network, so it is ignored.
 */
export const oncePerDoubleClick =
  (toggle: () => unknown) =>
  ({ detail }: MouseEvent): void => {
    if (detail <= 1) toggle();
  };

/**
 * Returns the value that a control shows, and the function that changes it. The user's latest choice is shown
 * until it is saved or refused, so that the next key or click starts from it.
 */
function useChoice<Value>(
  saved: Value,
  save: (value: Value) => unknown,
): readonly [Value, (value: Value) => void] {
  const [pending, setPending] = useState<{ readonly value: Value } | null>(null);
  const choose = async (value: Value): Promise<void> => {
    const choice = { value };
    setPending(choice);
    await save(value);
    setPending((latest) => (latest === choice ? null : latest));
  };
  return [pending?.value ?? saved, (value) => void choose(value)];
}

interface RadioGroupProps<Value extends string> {
  readonly legend: string;
  readonly chosen: Value;
  readonly options: readonly (readonly [value: Value, label: string])[];
  /** The error from the last attempt to change the value; empty if there was none. */
  readonly problem?: string;
  /** May return a promise that resolves when the choice is saved or refused. */
  readonly onChoose: (value: Value) => unknown;
}

/** A group of radio buttons. */
export function RadioGroup<Value extends string>(props: RadioGroupProps<Value>): JSX.Element {
  const { legend, options, problem = '' } = props;
  const [chosen, onChoose] = useChoice(props.chosen, props.onChoose);
  const name = useId();
  return (
    <fieldset class="options">
      <legend>{legend}</legend>
      {options.map(([value, label]) => (
        <label key={value}>
          <input type="radio" name={name} checked={value === chosen} onChange={() => onChoose(value)} />{' '}
          {label}
        </label>
      ))}
      <Problem text={problem} />
    </fieldset>
  );
}

export interface Section {
  readonly title: string;
  /** The number of things that need attention, shown beside the title. */
  readonly count?: number;
  readonly content: JSX.Element;
}

/** The tabs of a dialog. The arrow keys switch between them. */
export function Sections({
  sections,
  first = 0,
}: {
  readonly sections: readonly Section[];
  readonly first?: number;
}): JSX.Element {
  const [chosen, setChosen] = useState(sections[first]?.title);
  const id = useId();
  const open = sections.find(({ title }) => title === chosen) ?? sections[0];

  const panel = useRef<HTMLDivElement>(null);
  const isByMouse = useRef(false);
  useEffect(() => {
    // After a mouse click (whose `detail` is above 0), the first field gets the focus. For keyboard users, it
    // stays on the tabs.
    if (isByMouse.current && hasKeyboard())
      panel.current?.querySelector<HTMLElement>(TEXT_FIELD_SELECTOR)?.focus();
  }, [chosen]);

  const move = (event: KeyboardEvent & { readonly currentTarget: HTMLElement }): void => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (step === undefined || open === undefined) return;
    const next = (sections.indexOf(open) + step + sections.length) % sections.length;
    setChosen(sections[next]?.title);
    event.currentTarget.querySelectorAll('button')[next]?.focus();
  };

  return (
    <>
      <div class="choice" role="tablist" onKeyDown={move}>
        {sections.map(({ title, count = 0 }, index) => (
          <button
            key={title}
            type="button"
            role="tab"
            id={`${id}-${index}`}
            aria-selected={title === open?.title}
            aria-controls={id}
            tabIndex={title === open?.title ? 0 : -1}
            onClick={({ detail }) => {
              setChosen(title);
              isByMouse.current = detail > 0;
            }}
          >
            {title}
            {count > 0 && <span class="count alerts">{count}</span>}
          </button>
        ))}
      </div>
      <div
        ref={panel}
        class="section"
        role="tabpanel"
        id={id}
        aria-labelledby={`${id}-${sections.findIndex((section) => section === open)}`}
        key={open?.title}
      >
        {open?.content}
      </div>
    </>
  );
}

/** The least distance between a popup and the edge of the window. */
const MARGIN_PX = 8;
/** The distance between a popup and its anchor. */
const GAP_PX = 4;

interface PopupProps {
  readonly label: string;
  /** The element beside which it opens. On a phone it opens at the bottom of the screen. */
  readonly anchor: Element;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/**
 * A small popup for one choice. The browser traps the focus and restores it afterwards. Escape or a click
 * outside closes it.
 */
export function Popup({ label, anchor, onClose, children }: PopupProps): JSX.Element {
  const element = useModal(onClose);
  useEffect(() => {
    if (element.current !== null) placeBeside(element.current, anchor);
    // The browser focuses the first radio button, but the arrow keys must start at the chosen one.
    element.current?.querySelector<HTMLElement>('[type=radio]:checked')?.focus();
  }, []);

  return (
    <dialog ref={element} class="popup" aria-label={label}>
      {children}
    </dialog>
  );
}

/** Positions a popup below its anchor, or above it if it does not fit there. */
function placeBeside(popup: HTMLElement, anchor: Element): void {
  const anchorBox = anchor.getBoundingClientRect();
  const popupBox = popup.getBoundingClientRect();
  const opensAbove = anchorBox.bottom + popupBox.height + MARGIN_PX > innerHeight;
  const top = opensAbove ? anchorBox.top - popupBox.height - GAP_PX : anchorBox.bottom + GAP_PX;

  // It extends from the anchor towards the middle of the window.
  const isInRightHalf = anchorBox.left + anchorBox.width / 2 > innerWidth / 2;
  const left = isInRightHalf ? anchorBox.right - popupBox.width : anchorBox.left;

  const clamp = (position: number, size: number, available: number): string =>
    `${Math.max(MARGIN_PX, Math.min(position, available - size - MARGIN_PX))}px`;
  popup.style.setProperty('--top', clamp(top, popupBox.height, innerHeight));
  popup.style.setProperty('--left', clamp(left, popupBox.width, innerWidth));
}

/** Moves the focus with the arrow keys through a grid of buttons and the field above it. */
export function moveInGrid(event: KeyboardEvent & { readonly currentTarget: HTMLElement }): void {
  const { key, target, currentTarget } = event;
  const elements = [...currentTarget.querySelectorAll<HTMLElement>('input, button')];
  const at = elements.indexOf(target as HTMLElement);
  const from = elements[at];
  // In the field, the other arrow keys move the caret.
  if (from === undefined || (from.tagName === 'INPUT' && key !== 'ArrowDown')) return;

  const next = nextElement(elements, at, from, key);
  if (next === undefined) return;
  event.preventDefault();
  next.focus();
}

/**
 * Returns the element that an arrow key moves to. Up and down choose the horizontally nearest element of the
 * adjacent row.
 */
function nextElement(
  elements: readonly HTMLElement[],
  at: number,
  from: HTMLElement,
  key: string,
): HTMLElement | undefined {
  if (key === 'ArrowRight') return elements[at + 1];
  if (key === 'ArrowLeft') return elements[at - 1];
  if (key !== 'ArrowDown' && key !== 'ArrowUp') return undefined;

  // The adjacent row begins with the first element, in that direction, that is at another height.
  const here = from.getBoundingClientRect();
  const ahead = key === 'ArrowDown' ? elements.slice(at + 1) : elements.slice(0, at).toReversed();
  const isInOtherRow = (element: HTMLElement): boolean =>
    Math.abs(element.getBoundingClientRect().top - here.top) > here.height / 2;
  const rowStart = ahead.findIndex(isInOtherRow);
  const rowTop = ahead[rowStart]?.getBoundingClientRect().top;
  const inRow = ahead.slice(rowStart).filter((element) => element.getBoundingClientRect().top === rowTop);

  const distance = (element: HTMLElement): number =>
    Math.abs(element.getBoundingClientRect().left - here.left);
  return inRow.sort((a, b) => distance(a) - distance(b))[0];
}

/** A success or error message for the user. */
export interface StatusMessage {
  readonly kind: 'done' | 'refused';
  readonly text: string;
}

export const statusOf = (outcome: Outcome | null, success: string): StatusMessage | null =>
  outcome && { kind: outcome.kind, text: outcome.kind === 'done' ? success : outcome.why };

export const Status = ({ status }: { readonly status: StatusMessage | null }): JSX.Element => (
  <p class={status?.kind === 'refused' ? 'problem' : 'soft'} role="status">
    {status?.text}
  </p>
);
