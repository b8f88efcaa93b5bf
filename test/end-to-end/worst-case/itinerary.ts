/* Lists the steps of the walk (walk.ts) in order. Later steps depend on what earlier ones leave behind. */

import { ADMINISTRATION_STEPS, FIRST_ADMINISTRATION_STEPS } from './administration-steps.ts';
import { COUNT_BY_DATE_STEPS, DELETION_BY_DATE_STEPS, DELETION_STEPS } from './deletion-steps.ts';
import { EXTERNAL_SERVICE_STEPS } from './external-service-steps.ts';
import { FULL_CHAT_STEPS } from './full-chat-steps.ts';
import { GUEST_STEPS } from './guest-steps.ts';
import { IMPORT_EXPORT_STEPS } from './import-export-steps.ts';
import { DUE_TIMER_STEPS, LATER_STEPS } from './later-steps.ts';
import { MESSAGE_AND_PROFILE_STEPS } from './message-and-profile-steps.ts';
import { SECOND_FACTOR_STEPS, SIGN_IN_STEPS } from './sign-in-steps.ts';
import { HTTP_STEPS, IRC_STEPS, PIPE_STEPS, type Step } from './steps.ts';
import { TOKEN_API_STEPS } from './token-api-steps.ts';
import { USER_GROUP_STEPS } from './user-group-steps.ts';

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
  ...Object.entries(MESSAGE_AND_PROFILE_STEPS),
  ...Object.entries(LATER_STEPS),
  ...Object.entries(USER_GROUP_STEPS),
  ...Object.entries(IMPORT_EXPORT_STEPS),
  ...Object.entries(TOKEN_API_STEPS),
  ...Object.entries(COUNT_BY_DATE_STEPS),
  ...Object.entries(IRC_STEPS).map(([word, lines]): TitledStep => [`IRC ${word}`, ircStep(word, lines)]),
  ...Object.entries(FULL_CHAT_STEPS),
  ...Object.entries(HTTP_STEPS),
  ...externalSteps.slice(0, 1),
  ...Object.entries(FIRST_ADMINISTRATION_STEPS),
  ...externalSteps.slice(1),
  ...Object.entries(ADMINISTRATION_STEPS),
  ...Object.entries(DELETION_STEPS),
  ...Object.entries(DELETION_BY_DATE_STEPS),
  ...Object.entries(SECOND_FACTOR_STEPS),
  ...Object.entries(GUEST_STEPS),
  ...Object.entries(DUE_TIMER_STEPS),
  ...Object.entries(SIGN_IN_STEPS),
];
