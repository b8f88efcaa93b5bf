/*
 * Line editing for the terminal chat, on top of readline. `Keyboard` adds three things, whose helpers come
 * first: output above the input line, hidden password entry, and bracketed paste, in which the terminal wraps
 * pasted text in start and end markers.
 */

import { PassThrough } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { createInterface, type Interface } from 'node:readline';
import type { ReadStream, WriteStream } from 'node:tty';
import { isSignInForm } from '../outbox.ts';
import { lastWord } from './slash-commands.ts';

const CLEAR_BELOW = '\u001b[J';

/**
 * Returns the terminal output that prints a text above the line being typed. `rowsAbove` is the number of
 * prompt and input rows above the cursor. The output erases the line and leaves the cursor that many rows
 * below the text. Readline expects it there, because `prompt(true)` moves up and clears before it redraws.
 */
export function insertAbove(text: string, rowsAbove: number): string {
  const up = rowsAbove > 0 ? `\u001b[${rowsAbove}A` : '';
  return `${up}\r${CLEAR_BELOW}${text}\n${'\n'.repeat(rowsAbove)}`;
}

/** The state of password entry. */
type HiddenInput =
  | { readonly kind: 'typing'; readonly typed: string }
  | { readonly kind: 'done'; readonly typed: string }
  | { readonly kind: 'cancelled' };

export const emptyHiddenInput: HiddenInput = { kind: 'typing', typed: '' };

/**
 * Applies one chunk of keyboard input. Handles characters, Enter, Backspace (U+007F) and Ctrl-U (U+0015).
 * Ctrl-C (U+0003), Ctrl-D (U+0004) and Escape (U+001B) cancel. Other keys, including escape sequences, are
 * ignored.
 */
export function typeHidden(input: HiddenInput, keys: string): HiddenInput {
  if (input.kind !== 'typing') return input;
  if (keys === '\u001b') return { kind: 'cancelled' };
  if (keys.startsWith('\u001b')) return input;

  let typed = Array.from(input.typed);
  for (const key of keys) {
    if (key === '\r' || key === '\n') return { kind: 'done', typed: typed.join('') };
    if (key === '\u0003' || key === '\u0004') return { kind: 'cancelled' };
    if (key === '\u007f' || key === '\b') typed = typed.slice(0, -1);
    else if (key === '\u0015') typed = [];
    else if (key >= ' ') typed.push(key);
  }
  return { kind: 'typing', typed: typed.join('') };
}

const PASTE_START = '\u001b[200~';
const PASTE_END = '\u001b[201~';

/** Turns bracketed paste mode on and off. */
const PASTES_ON = '\u001b[?2004h';
const PASTES_OFF = '\u001b[?2004l';

/** A piece of terminal input, either typed or pasted. */
export type Input =
  { readonly kind: 'keys'; readonly keys: string } | { readonly kind: 'paste'; readonly text: string };

/** Separates pasted text from typed keys, even if a paste marker is split across chunks. */
export class PasteSplitter {
  /** The end of the previous chunk, if it may be the start of a paste marker. */
  #partialMarker = '';
  /** The text pasted so far; null outside a paste. */
  #paste: string | null = null;

  /**
   * Splits the next chunk into inputs. Outside a paste it searches for the start marker, and inside one for
   * the end marker.
   */
  take(chunk: string): readonly Input[] {
    const inputs: Input[] = [];
    let rest = this.#partialMarker + chunk;
    this.#partialMarker = '';

    while (rest !== '') {
      // The next part ends at the marker. Without one, it ends before anything that may begin a marker.
      const marker = this.#paste === null ? PASTE_START : PASTE_END;
      const markerAt = rest.indexOf(marker);
      const partEnd = markerAt === -1 ? rest.length - partialMarkLength(rest, marker) : markerAt;
      const part = rest.slice(0, partEnd);

      if (this.#paste !== null) this.#paste += part;
      else if (part !== '') inputs.push({ kind: 'keys', keys: part });

      if (markerAt === -1) {
        this.#partialMarker = rest.slice(partEnd);
        return inputs;
      }

      // The marker starts a paste, or ends it.
      rest = rest.slice(markerAt + marker.length);
      if (this.#paste === null) this.#paste = '';
      else {
        inputs.push({ kind: 'paste', text: this.#paste.replaceAll(/\r\n?/g, '\n') });
        this.#paste = null;
      }
    }
    return inputs;
  }
}

/** Returns the length of the longest suffix of `text` that could be the start of `mark`. */
function partialMarkLength(text: string, mark: string): number {
  for (let length = Math.min(text.length, mark.length - 1); length > 0; length--)
    if (mark.startsWith(text.slice(-length))) return length;
  return 0;
}

export interface KeyboardListener {
  line(typed: string): void;
  /** Called for a paste that contains newlines or tabs. The text includes what was typed around it. */
  pasted(text: string): void;
  /** Returns the completions for the last word of the line. */
  complete(line: string): Promise<readonly string[]>;
  /** Called on Ctrl-D or Ctrl-C on an empty line, and when the terminal closes. */
  end(): void;
}

/** An interactive terminal with an editable input line. Output appears above that line. */
export class Keyboard {
  readonly #input: ReadStream;
  readonly #output: WriteStream;
  readonly #listener: KeyboardListener;
  readonly #pastes = new PasteSplitter();
  #readline: Interface | null = null;
  /** Readline's input, which has the typed keys without pasted text. */
  #keys = new PassThrough();
  #history: string[] = [];
  #prompt: string;
  /** The prompt that is shown during password entry. */
  #passwordPrompt: string | null = null;
  /** The hidden entry that is in progress. */
  #hiddenEntry: Promise<string | null> | null = null;
  /** Pasted text that waits for Enter. */
  #pendingPaste: string | null = null;
  /** Decodes input, whose chunks may end within a multi-byte character. */
  readonly #decoder = new StringDecoder();
  readonly #onKeys = (chunk: Buffer): void => this.#handleInput(this.#decoder.write(chunk));

  constructor(input: ReadStream, output: WriteStream, listener: KeyboardListener, prompt = '> ') {
    this.#prompt = prompt;
    this.#input = input;
    this.#output = output;
    this.#listener = listener;
    this.#openReadline();
  }

  get columns(): number {
    return this.#output.columns;
  }

  setPrompt(prompt: string): void {
    if (prompt === this.#prompt) return;
    this.#prompt = prompt;
    if (this.#pendingPaste !== null) return;
    this.#readline?.setPrompt(prompt);
    this.#readline?.prompt(true);
  }

  /** Shows a text above the line that is being typed, which stays as it is, cursor included. */
  print(text: string): void {
    if (this.#readline === null) {
      this.#output.write(insertAbove(text, 0) + (this.#passwordPrompt ?? ''));
      return;
    }
    this.#output.write(insertAbove(text, this.#readline.getCursorPos().rows));
    this.#readline.prompt(true);
  }

  /**
   * Reads a line without echo; null if it was cancelled. Echo is turned off at once, even if `prompt`
   * resolves later.
   */
  async askHidden(prompt: string | Promise<string>): Promise<string | null> {
    // A login may ask for its code while the user types the password of the next one.
    while (this.#hiddenEntry !== null) await this.#hiddenEntry;

    this.#closeReadline();
    let isAnswered = false;
    void Promise.resolve(prompt).then((text) => {
      if (isAnswered) return;
      this.#passwordPrompt = text;
      this.#output.write(`\r${CLEAR_BELOW}${text}`);
    });

    this.#hiddenEntry = this.#readHidden();
    const answer = await this.#hiddenEntry;
    this.#hiddenEntry = null;
    isAnswered = true;
    this.#passwordPrompt = null;
    this.#output.write('\n');
    this.#openReadline();
    return answer;
  }

  /** Restores the terminal's mode and stops reading. */
  close(): void {
    this.#closeReadline();
    this.#input.pause();
  }

  #openReadline(): void {
    this.#keys = new PassThrough();
    const readline = createInterface({
      input: this.#keys,
      output: this.#output,
      terminal: true,
      prompt: this.#prompt,
      history: this.#history,
      completer: (line: string, done: (error: null, result: [string[], string]) => void) =>
        void this.#complete(line).then((result) => done(null, result)),
    });

    readline.on('line', (typed) => {
      this.#onEnter(typed);
      if (this.#readline === readline) readline.prompt();
    });
    readline.on('history', (history: string[]) => {
      // Readline lets this listener remove the newest line, which is the first.
      if (isSignInForm((history[0] ?? '').replace(/^\/raw\s/i, ''))) history.shift();
      this.#history = history;
    });
    readline.on('SIGINT', () => this.#onInterrupt(readline));
    // Ignore Ctrl-Z, because under npx the process could not be resumed.
    readline.on('SIGTSTP', () => undefined);
    readline.on('close', () => {
      // Ignore the event if this class closed readline itself, as it does to ask for a password.
      if (this.#readline !== readline) return;
      this.#readline = null;
      this.#listener.end();
    });

    this.#readline = readline;
    this.#input.setRawMode(true);
    this.#input.on('data', this.#onKeys);
    this.#input.resume();
    this.#output.write(PASTES_ON);
    readline.prompt();
  }

  #closeReadline(): void {
    const readline = this.#readline;
    this.#readline = null;
    this.#pendingPaste = null;
    this.#input.off('data', this.#onKeys);
    this.#input.setRawMode(false);
    this.#output.write(PASTES_OFF);
    readline?.close();
  }

  #handleInput(chunk: string): void {
    for (const input of this.#pastes.take(chunk)) {
      if (input.kind === 'keys') this.#keys.write(input.keys);
      // A paste with newlines or tabs needs confirmation. A single pasted line can be edited like a typed
      // one.
      else if (/[\n\t]/.test(input.text.trimEnd())) this.#confirmPaste(input.text.trimEnd());
      else this.#readline?.write(input.text.trimEnd());
    }
  }

  /** Shows pasted text, and asks for confirmation before it is sent. */
  #confirmPaste(text: string): void {
    const readline = this.#readline;
    if (readline === null) return;
    this.#pendingPaste = `${this.#pendingPaste ?? ''}${readline.line}${text}`;

    // Ctrl-E and Ctrl-U clear the input line.
    readline.write(null, { ctrl: true, name: 'e' });
    readline.write(null, { ctrl: true, name: 'u' });

    const count = this.#pendingPaste.split('\n').length;
    readline.setPrompt(
      `${count === 1 ? 'Enter sends it' : `Enter sends these ${count} lines as one message`}, Ctrl-C cancels> `,
    );
    // Show control characters, other than newline and tab, as `?`.
    this.print(this.#pendingPaste.replaceAll(/[^\P{Cc}\n\t]/gu, '?'));
  }

  #onEnter(typed: string): void {
    const pending = this.#takePending();
    if (pending === null) this.#listener.line(typed);
    else this.#listener.pasted(pending + typed);
  }

  #takePending(): string | null {
    const pending = this.#pendingPaste;
    this.#pendingPaste = null;
    if (pending !== null) this.#readline?.setPrompt(this.#prompt);
    return pending;
  }

  /** Handles Ctrl-C. It clears the line, or ends the chat if the line is empty. */
  #onInterrupt(readline: Interface): void {
    if (this.#takePending() === null && readline.line === '') {
      this.#listener.end();
      return;
    }

    // Ctrl-E and Ctrl-U clear the input line.
    readline.write(null, { ctrl: true, name: 'e' });
    readline.write(null, { ctrl: true, name: 'u' });
    readline.prompt();
  }

  async #complete(line: string): Promise<[string[], string]> {
    const word = lastWord(line);
    const found = word === '' ? [] : await this.#listener.complete(line);
    return [found.map((completion) => `${completion} `), word];
  }

  #readHidden(): Promise<string | null> {
    const input = this.#input;
    return new Promise((resolve) => {
      let state: HiddenInput = emptyHiddenInput;
      const onKeys = (keys: Buffer): void => {
        state = typeHidden(state, this.#decoder.write(keys));
        if (state.kind === 'typing') return;
        input.off('data', onKeys);
        input.setRawMode(false);
        resolve(state.kind === 'done' ? state.typed : null);
      };
      input.setRawMode(true);
      input.on('data', onKeys);
      input.resume();
    });
  }
}
