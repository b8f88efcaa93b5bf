/* Reads numbered steps and their commands from the manual. */

import { readFileSync } from 'node:fs';

export interface Step {
  /** The step's text without its code blocks. */
  readonly prose: string;
  /** The commands in its code blocks and inline code, in order. */
  readonly commands: readonly string[];
  /** The sample output in its code blocks. */
  readonly output: readonly string[];
  /** Whether it belongs to another section, whose examples name other machines. */
  readonly isBorrowed: boolean;
}

const BLOCK_LINE = /^ {7}(.+)$/gm;
const COMMAND = /^ {7}(.+)$|`((?:conclave|systemctl|mv|rm|cp|scp) [^`]+)`/gm;
/** A reference such as `[a replacement](operations.md#replacing-a-machine) (steps 1 and 2)`. */
const REFERENCE = /\]\(([\w-]+\.md#[\w-]+)\)[^.]*\(steps (\d) (?:to|and) (\d)\)/;

/** Returns the text of a section, given as in a link: `troubleshooting.md#a-node-is-down`. */
export function sectionOf(link: string): string {
  const [page, anchor] = link.split('#');
  const section = readFileSync(new URL(`../../../docs/guides/${page}`, import.meta.url), 'utf8')
    .split(/^#+ /m)
    .find((text) => text.split('\n')[0]?.toLowerCase().replaceAll(' ', '-') === anchor);
  if (section === undefined) throw new Error(`the manual has no section ${link}`);
  return section;
}

/** Returns a section's steps. Steps that it cites from another section follow the step that cites them. */
export function stepsOf(link: string): readonly Step[] {
  return (sectionOf(link).match(/^\d+\. .*(\n+ {3}.*)*/gm) ?? []).flatMap((text) => {
    const [, other, from, to] = REFERENCE.exec(text) ?? [];
    const cited = other === undefined ? [] : stepsOf(other).slice(Number(from) - 1, Number(to));
    return [parseStep(text), ...cited.map((step) => ({ ...step, isBorrowed: true }))];
  });
}

/** In a block with prompts, the lines without one are output. */
function parseStep(text: string): Step {
  const hasPrompts = /^ {7}\$ /m.test(text);
  const isOutput = (line: string): boolean => hasPrompts && !line.startsWith('$ ');
  const found = [...text.matchAll(COMMAND)];
  return {
    prose: text.replace(BLOCK_LINE, ''),
    commands: found.flatMap(
      ([, line = '', inline]) => inline ?? (isOutput(line) ? [] : line.replace(/^\$ /, '')),
    ),
    output: found.flatMap(([, line]) => (line !== undefined && isOutput(line) ? line : [])),
    isBorrowed: false,
  };
}
