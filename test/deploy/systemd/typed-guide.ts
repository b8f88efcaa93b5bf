/* Types the commands of the guides on the machines of a `Lab`, which have the guides' addresses. */

import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { sectionOf } from '../../end-to-end/manual/manual-steps.ts';
import { ACME_DIRECTORY } from './outside-services.ts';
import type { Lab } from './machines.ts';

/** The headings of the sections that the tests type. */
export const SECTIONS = {
  install: '1. Install Conclave',
  create: '2. Create the cluster',
  email: '4. Set up email',
  moveIn: '5. Move the team in',
  push: '6. Decide on push notifications',
  protect: '7. Protect logins',
  single: 'Running a single node',
  check: 'Checking the node',
  restart: 'Restarting and upgrading',
  grow: 'Growing to three machines',
  addAddress: 'Adding the floating address',
  recover: 'If a machine dies while there are two',
  leaveLoopback: 'If the node listens on 127.0.0.1',
  privateNetwork: 'On a private network',
  cloud: 'In a cloud',
  existing: 'On an existing cluster',
  copy: 'Copying them to another machine',
  restore: 'If the only machine dies',
} as const;

export interface Command {
  readonly line: string;
  /** The machine that its comment names, or else the first. */
  readonly address: string;
  /** The lines of output that the guide shows. */
  readonly output: string[];
}

/** Reads the indented blocks of a text. In a block with prompts, the lines without one are output. */
function commandsIn(text: string): readonly Command[] {
  const commands: Command[] = [];
  for (const [block] of text.matchAll(/(^ {4}.+\n)+/gm)) {
    const lines = block.trim().split(/\n {4}/);
    const hasPrompts = lines.some((line) => line.startsWith('$ '));

    for (const line of lines.filter((it) => it !== '…')) {
      const address = /# on (\S+)$/.exec(line)?.[1] ?? '192.0.2.11';
      if (hasPrompts && !line.startsWith('$ ')) commands.at(-1)?.output.push(line);
      else commands.push({ line: line.replace(/^\$ /, ''), address, output: [] });
    }
  }
  return commands;
}

function sectionsBefore(heading: string, guide: string): readonly string[] {
  const text = readFileSync(new URL(`../../../docs/guides/${guide}`, import.meta.url), 'utf8');
  return text.slice(0, text.indexOf(heading)).split(/^#+ /m);
}

/** Installation and HTTPS up to their reference sections, and the two sections of Backups that they need. */
const walkThrough = [
  ...sectionsBefore('## The configuration', 'installation.md'),
  ...sectionsBefore('## A certificate on each node', 'https.md'),
  sectionOf('backups.md#copying-them-to-another-machine'),
  sectionOf('backups.md#if-the-only-machine-dies'),
];
export const COMMANDS_BY_HEADING = new Map(
  walkThrough.map((text) => [text.split('\n')[0] ?? '', commandsIn(text)]),
);
export const commandsOf = (heading: string): readonly Command[] => COMMANDS_BY_HEADING.get(heading) ?? [];

/** A busy machine can cause elections at any time. */
const withoutLeader = (text: string): string => text.replaceAll(/leader n\d, term \d+/g, 'leader');

/** The shell script for a line of a guide, in the folder with the package. */
export function scriptFor(line: string, packageName: string): string {
  // The guide's package is for amd64, but the test builds one for its own architecture. The machines have
  // no network from which to install cron, and nobody to answer apt's question. No test asks Let's Encrypt.
  const typed = line
    .replace('_amd64.deb', packageName.slice(packageName.lastIndexOf('_')))
    .replace(' rsync cron ', ' rsync --yes ')
    .replace('--accept-terms', `--accept-terms --acme-directory ${ACME_DIRECTORY}`);
  return `cd /srv/shared\n${typed}`;
}

/** Runs commands that must succeed, and print what the guide shows. Resolves with the last output. */
export async function typeOn(lab: Lab, packageName: string, commands: readonly Command[]): Promise<string> {
  let printed = '';
  for (const { line, address, output } of commands) {
    const machine = lab.machines.find((it) => it.address === address);
    if (machine === undefined) throw new Error(`no test machine has the address in: ${line}`);

    printed = await machine.run(scriptFor(line, packageName));
    const lines = withoutLeader(printed).split('\n');
    for (const shown of output) expect(lines, printed).toContain(withoutLeader(shown));
  }
  return printed;
}
