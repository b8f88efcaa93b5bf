import { RULES, type Rules } from '../../../src/chat/versions.ts';
import type { Release } from '../../../src/node/release.ts';
import { programOf } from '../../support/next-program.ts';

/** By the first rules there is nobody of that name; by the next ones the heir is sent what is meant for them. */
export const [DEPARTED, HEIR] = ['departed', 'heir'] as const;

const inherited: Rules = (state, from, command) => {
  const decide = RULES.at(-1);
  if (decide === undefined) throw new Error('there are no rules');
  const { body } = command;
  const meant = body.kind === 'send' && body.to === DEPARTED ? { ...body, to: HEIR } : body;
  return decide(state, from, { ...command, body: meant });
};

/** It changes a format, and what some commands come to. */
export const NEXT_RELEASE: Release = {
  version: '99.0.0',
  program: programOf(RULES.length + 1),
  rules: [...RULES, inherited],
};
