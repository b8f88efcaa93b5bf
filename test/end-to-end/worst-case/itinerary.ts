/* Lists the steps of the walk (walk.ts) in order. Later steps depend on what earlier ones leave behind. */

import { EXTERNAL_SERVICE_STEPS } from './external-service-steps.ts';
import { HTTP_STEPS, IRC_STEPS, PIPE_STEPS, type Step } from './steps.ts';
import { DELETION_STEPS, VERSION_6_STEPS } from './message-and-profile-steps.ts';
import {
  ADMINISTRATION_STEPS,
  DELETION_BY_DATE_STEPS,
  FIRST_ADMINISTRATION_STEPS,
  VERSION_7_STEPS,
} from './token-api-steps.ts';

type TitledStep = readonly [title: string, step: Step];

const IRC_LOGIN: Step = { run: ({ logInOverIrc }) => logInOverIrc(), expects: /End of \/NAMES/ };

/** `QUIT` gets a connection of its own, because the others are still needed. */
const ircStep = (word: string, lines: readonly string[]): Step =>
  word === 'QUIT'
    ? { run: ({ connectOverIrc }) => connectOverIrc().send(lines), expects: /ERROR/ }
    : { run: async ({ ircClient }) => (await ircClient()).send(lines), expects: /label=last/, isPaced: true };

const pipeSteps = Object.entries(PIPE_STEPS);
const externalSteps = Object.entries(EXTERNAL_SERVICE_STEPS);

export const ITINERARY: readonly TitledStep[] = [
  // These run before any device logs in, because a device would receive the mailbox that `collect` must find.
  ...pipeSteps.slice(0, 3).map(([kind, step]): TitledStep => [kind, { ...step, hasNoDevice: true }]),
  // After joining so many rooms the client is rate-limited, so the other pipe steps run before the IRC
  // commands.
  ['IRC login', IRC_LOGIN],
  ...pipeSteps.slice(3),
  ...Object.entries(VERSION_6_STEPS),
  ...Object.entries(VERSION_7_STEPS),
  ...Object.entries(IRC_STEPS).map(([word, lines]): TitledStep => [`IRC ${word}`, ircStep(word, lines)]),
  ...Object.entries(HTTP_STEPS),
  ...externalSteps.slice(0, 1),
  ...Object.entries(FIRST_ADMINISTRATION_STEPS),
  ...externalSteps.slice(1),
  ...Object.entries(ADMINISTRATION_STEPS),
  ...Object.entries(DELETION_STEPS),
  ...Object.entries(DELETION_BY_DATE_STEPS),
];
