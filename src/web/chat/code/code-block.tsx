/* A block of code in a message, and the parts that it shares with the preview of a text file. */

import type { ComponentChildren, JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { useCopy } from '../ui/clipboard.ts';
import { Icon } from '../ui/elements.tsx';
import { isLongCode, measureCode, useFolding } from './folding.ts';
import { Highlighter } from './highlighter.ts';
import { useHasBeenNear } from './in-view.ts';
import { grammarOf } from '../../../chat/text/languages.ts';
import { startWorker } from './start-worker.ts';
import type { Token } from './tokenize.ts';

const highlighter = new Highlighter(startWorker);

interface CodeProps {
  readonly code: string;
  /** The language as the author has named it; empty if there is none. */
  readonly language: string;
}

export function CodeBlock({ code, language }: CodeProps): JSX.Element {
  const block = useRef<HTMLDivElement>(null);
  const [isUnfolded, toggle] = useFolding(block, code);
  const isLong = useMemo(() => isLongCode(code), [code]);

  return (
    <div ref={block} class={isLong && !isUnfolded ? 'code-block folded' : 'code-block'} dir="ltr">
      <Code code={code} language={language} />
      <CopyButton text={code} />
      {isLong && <FoldButton label={say(isUnfolded ? 'showLess' : 'showAll')} onClick={toggle} />}
    </div>
  );
}

/** The code itself. It is plain at first, and gets its colors once it is near the view. */
export function Code({ code, language }: CodeProps): JSX.Element {
  const element = useRef<HTMLPreElement>(null);
  const grammar = useMemo(() => grammarOf(language), [language]);
  const isNear = useHasBeenNear(element, grammar !== null);

  const [colored, setColored] = useState<{ readonly code: string; readonly parts: ComponentChildren }>();
  useAsyncEffect([code, grammar, isNear], async (isCurrent) => {
    if (grammar === null || !isNear) return;
    const tokens = await highlighter.tokensOf(code, grammar);
    if (isCurrent()) setColored({ code, parts: withColors(code, tokens) });
  });

  return (
    // It may be wider than the message, so it can be scrolled with the keyboard.
    <pre ref={element} class={measureCode(code).wraps ? 'wraps' : undefined} tabIndex={0} translate={false}>
      {colored?.code === code ? colored.parts : code}
    </pre>
  );
}

function withColors(code: string, tokens: readonly Token[]): ComponentChildren {
  const parts: ComponentChildren[] = [];
  let at = 0;
  for (const [start, end, color] of tokens) {
    parts.push(code.slice(at, start), <span class={`code-${color}`}>{code.slice(start, end)}</span>);
    at = end;
  }
  return [...parts, code.slice(at)];
}

export function CopyButton({ text }: { readonly text: string }): JSX.Element {
  const [outcome, copy] = useCopy(text);
  const label = say(outcome ?? 'copy');
  return (
    <button class="copy" type="button" title={label} aria-label={label} onClick={copy}>
      <Icon name={outcome === null ? 'copy' : OUTCOME_ICONS[outcome]} />
    </button>
  );
}

const OUTCOME_ICONS = { copied: 'saved', cannotCopy: 'close' } as const;

interface FoldButtonProps {
  readonly label: string;
  readonly onClick: () => void;
}

/** The style sheet shows the label, so that it is not copied with the message's text. */
export const FoldButton = ({ label, onClick }: FoldButtonProps): JSX.Element => (
  <button class="unfold" type="button" aria-label={label} onClick={onClick} />
);
