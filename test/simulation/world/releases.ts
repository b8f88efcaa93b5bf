import type { ChatCommand, CommandBody } from '../../../src/chat/commands/index.ts';
import { RULES, type Rules } from '../../../src/chat/versions.ts';
import type { Release } from '../../../src/node/release.ts';
import { PROGRAM } from '../../../src/raft/driver/versions.ts';
import { NEXT_PROGRAM } from '../../support/next-program.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';

/** What a command means by the rules of a version: by the second, what is sent to `w4` goes to `w3`. */
export function byRulesOf(version: number, body: CommandBody): CommandBody {
  if (version < 2 || body.kind !== 'send') return body;
  return { ...body, to: body.to.replace(/^w4(?=$|123$)/, 'w3') };
}

const [first] = RULES;
const nextRules: Rules = (state, from, command: ChatCommand) => {
  if (first === undefined) throw new Error('there are no rules');
  return first(state, from, { ...command, body: byRulesOf(2, command.body) });
};

/** The program that knows the first version only: what every simulated cluster begins with. */
export const FIRST_RELEASE: Release = { version: 'first', program: PROGRAM, rules: RULES.slice(0, 1) };

/** A made-up next one: it writes batches in another way, and by its rules some commands come to something else. */
export const NEXT_RELEASE: Release = {
  version: 'next',
  program: NEXT_PROGRAM,
  rules: [...FIRST_RELEASE.rules, nextRules],
};

/** With rooms, history, devices, and operators who look after people. Its batches differ, too, so that a program that reads none of it is found out. */
export const RELEASE_WITH_ROOMS: Release = {
  version: 'with rooms',
  program: { ...NEXT_PROGRAM, behaviour: NEXT },
  rules: NEXT_RULES,
};

/** What all of them write. */
export const ALL_FORMATS = NEXT_RELEASE.program.batches;
