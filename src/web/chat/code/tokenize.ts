/*
 * Finds the tokens of code with highlight.js. Only the worker imports this file, because a grammar's regular
 * expressions can take a long time.
 */

import hljs from 'highlight.js/lib/core';
import bash from 'highlight.js/lib/languages/bash';
import c from 'highlight.js/lib/languages/c';
import cpp from 'highlight.js/lib/languages/cpp';
import csharp from 'highlight.js/lib/languages/csharp';
import css from 'highlight.js/lib/languages/css';
import diff from 'highlight.js/lib/languages/diff';
import dockerfile from 'highlight.js/lib/languages/dockerfile';
import go from 'highlight.js/lib/languages/go';
import ini from 'highlight.js/lib/languages/ini';
import java from 'highlight.js/lib/languages/java';
import javascript from 'highlight.js/lib/languages/javascript';
import json from 'highlight.js/lib/languages/json';
import kotlin from 'highlight.js/lib/languages/kotlin';
import makefile from 'highlight.js/lib/languages/makefile';
import markdown from 'highlight.js/lib/languages/markdown';
import php from 'highlight.js/lib/languages/php';
import python from 'highlight.js/lib/languages/python';
import ruby from 'highlight.js/lib/languages/ruby';
import rust from 'highlight.js/lib/languages/rust';
import sql from 'highlight.js/lib/languages/sql';
import swift from 'highlight.js/lib/languages/swift';
import typescript from 'highlight.js/lib/languages/typescript';
import xml from 'highlight.js/lib/languages/xml';
import yaml from 'highlight.js/lib/languages/yaml';
import type { Grammar } from '../../../chat/text/languages.ts';

const GRAMMARS = {
  bash,
  c,
  cpp,
  csharp,
  css,
  diff,
  dockerfile,
  go,
  ini,
  java,
  javascript,
  json,
  kotlin,
  makefile,
  markdown,
  php,
  python,
  ruby,
  rust,
  sql,
  swift,
  typescript,
  xml,
  yaml,
} satisfies Record<Grammar, unknown>;

/** Each token becomes an element of the page. Code beyond this many tokens stays plain. */
const MAX_TOKENS = 2_000;

/** Each color of `code.css`, with the scopes of highlight.js that get it. */
const SCOPES = {
  keyword: 'keyword doctag name selector-tag',
  string: 'string regexp code addition',
  value: 'number literal symbol bullet attr attribute variable template-variable meta link',
  title: 'title type built_in section selector-id selector-class selector-pseudo',
  comment: 'comment quote',
  removed: 'deletion',
  plain: 'subst',
} as const;

type Color = keyof typeof SCOPES;

const COLOR_BY_SCOPE = new Map(
  Object.entries(SCOPES).flatMap(([color, scopes]) => scopes.split(' ').map((it) => [it, color as Color])),
);

/** A range of the code, and its color. It has no text, so the highlighter cannot change what is shown. */
export type Token = readonly [start: number, end: number, color: Color];

/**
 * Receives what highlight.js finds, in place of its own emitter, which writes HTML. The library fixes the
 * names of the methods.
 */
class TokenEmitter {
  /** The text so far, in pieces. */
  readonly pieces: { readonly length: number; readonly color: Color }[] = [];
  /** The colors of the open scopes, innermost last. */
  readonly #colors: Color[] = [];

  /** A scope such as `title.function` is colored by its first part. An unknown one keeps the outer color. */
  startScope(scope: string): void {
    const [name = ''] = scope.split('.');
    this.#colors.push(COLOR_BY_SCOPE.get(name) ?? this.#colors.at(-1) ?? 'plain');
  }

  endScope(): void {
    this.#colors.pop();
  }

  openNode(scope: string): void {
    this.startScope(scope);
  }

  closeNode(): void {
    this.endScope();
  }

  addText({ length }: string): void {
    if (length > 0) this.pieces.push({ length, color: this.#colors.at(-1) ?? 'plain' });
  }

  /** Appends code in another language, such as a script in HTML. */
  __addSublanguage({ pieces }: TokenEmitter): void {
    for (const piece of pieces) this.pieces.push(piece);
  }

  finalize(): void {}

  toHTML(): string {
    return '';
  }
}

const highlighter = hljs.newInstance();
highlighter.configure({ __emitter: TokenEmitter });
for (const [name, grammar] of Object.entries(GRAMMARS)) highlighter.registerLanguage(name, grammar);

/** Returns the colored ranges of some code, in order. */
export function tokenize(code: string, grammar: Grammar): readonly Token[] {
  const { _emitter: emitter } = highlighter.highlight(code, { language: grammar, ignoreIllegals: true });

  const tokens: Token[] = [];
  let at = 0;
  for (const { length, color } of (emitter as TokenEmitter).pieces) {
    if (color !== 'plain') tokens.push([at, at + length, color]);
    at += length;
  }
  return tokens.slice(0, MAX_TOKENS);
}
