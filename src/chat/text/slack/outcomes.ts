/*
 * Finds the outcome in an object of any service's JSON, such as `failed` or `not merged`. No service is known
 * here. A field counts by the words in its name, or by the word that it holds.
 */

import { asText, type Fields } from '../webhook-fields.ts';

/** A pattern for any of these words. */
const anyOf = (words: string): string => `(?:${words.trim().split(/\s+/).join('|')})`;

/** Names that need not be shown, because `failed` says as much as `status=failed`. */
const PLAIN_NAME = /^(?:status|state|result|conclusion|outcome|action)$/;

const NOUN = anyOf(`status state result conclusion outcome action phase severity verdict decision health
  resolution impact transition errors? failures? exit`);
const SUFFIX = anyOf('code text message name value reason indicator');
const WHOLE_NAME = anyOf('level event_type return_code response_code');
/** Matches `status`, `build_result`, `exit_code`, `new_state_value` and the like. */
const OUTCOME_NAME = new RegExp(`(?:^|_)${NOUN}(?:_${SUFFIX})?$|^${WHOLE_NAME}$`);

const SUCCESS = anyOf('success successful succeeded passed healthy approved');
const GOOD_STATE = anyOf('ok up online available reachable valid paid merged resolved');
/** Matches `tests_passed` and `is_ok`, but not the setting `on_success`. Their `false` is news too. */
const VERDICT_NAME = new RegExp(`(?:^|(?<!^on)_)${SUCCESS}$|^(?:is_)?${GOOD_STATE}$`);
/** A flag that is news only if it is set, such as `deleted` or `timed_out`. */
const FLAG_NAME = /^(?:is_|has_|was_)?(?:[a-z]+ed|timed_out|draft|down|active|firing)$/;

const OUTCOME_WORDS = anyOf(`success(?:ful)? succeeded pass(?:ed|ing)? ok fail(?:ed|ure|ing)? error(?:ed)?
  broken unstable cancell?ed aborted timeout crashed approved rejected declined denied firing fired triggered resolved
  recovered critical warning up down (?:un)?healthy degraded`);
const OUTCOME_WORD = new RegExp(`^${OUTCOME_WORDS}$`, 'i');
/** Matches the name of an event with such a word, as in `review_approved` or `deployment.error`. */
const OUTCOME_EVENT = new RegExp(`(?:^|_)${OUTCOME_WORDS}(?:_|$)`);
/** Fields that hold the name of an event, such as `object_kind`. */
const EVENT_NAME = /(?:^|_)(?:type|kind|event|event_name)$/;
/** Fields in which a user may have written such a word. */
const FREE_TEXT = /(?:^|_)(?:title|name|login|message|body|note|content|text|description|ref|branch|label)$/;
/** Where an object such as Jira's `status` has its value. */
const VALUE_NAME = /^(?:name|value|code|type|text|label|current|new|to)$/;

/** No real name of a field or an event is longer. */
export const MAX_NAME_LENGTH = 64;

/** `NewStateValue` becomes `new_state_value`. */
const snakeCase = (name: string): string =>
  name
    .slice(0, MAX_NAME_LENGTH)
    .replaceAll(/(?<=[a-z])(?=[A-Z])|[\s.:-]/g, '_')
    .toLowerCase();

/** Returns what a field says about the outcome, such as `not merged` or `exit_code=1`; empty if nothing. */
export function outcomeOf(name: string, value: unknown): string {
  const words = snakeCase(name);
  const isOutcome = OUTCOME_NAME.test(words) || words === 'failed';
  const isVerdict = VERDICT_NAME.test(words);

  if (value === true) return isOutcome || isVerdict || FLAG_NAME.test(words) ? name : '';
  if (value === false) return isVerdict || PLAIN_NAME.test(words) ? `not ${name}` : '';

  const text =
    isOutcome && Array.isArray(value) ? value.map(asText).filter(Boolean).join(', ') : asText(value);
  if (text === '') return '';
  if (PLAIN_NAME.test(words) && typeof value === 'string') return text;

  return isOutcome || isVerdict || hasOutcomeWord(words, text) ? `${name}=${text}` : '';
}

/** Whether a value is an outcome although its field's name does not say so, as in `smoke_test=failed`. */
function hasOutcomeWord(name: string, text: string): boolean {
  if (EVENT_NAME.test(name)) return OUTCOME_EVENT.test(snakeCase(text));
  return OUTCOME_WORD.test(text) && !FREE_TEXT.test(name);
}

/** Returns the outcomes in these fields of an object, which is itself in the field `parentName`. */
export function outcomesIn(item: Fields, names: readonly string[], parentName: string): readonly string[] {
  // The `state` of a postal address is no outcome.
  if (names.some((name) => /(?:^|_)(?:city|zip|postal_code)$/i.test(name))) return [];

  // Cards have their facts in pairs, such as `{"name": "Status", "value": "failed"}`.
  const isFact = PLAIN_NAME.test(snakeCase(asText(item['name'] ?? item['title'])));

  // In Jira's `"status": {"name": "Done"}`, the name is the outcome. Not so in Bitbucket's
  // `commit_status`, which has a `state` of its own.
  const hasOwnState = names.some((name) => PLAIN_NAME.test(name) && typeof item[name] === 'string');
  const isStatus = !hasOwnState && OUTCOME_NAME.test(snakeCase(parentName));

  const outcomes = names.map((name) => {
    const isValue = (isStatus && VALUE_NAME.test(name)) || (isFact && name === 'value');
    return isValue ? asText(item[name]) : outcomeOf(name, item[name]);
  });
  return [...new Set(outcomes)].filter((outcome) => outcome !== '');
}

/** Whether an outcome needs nobody's attention. */
export const isRoutine = (outcome: string): boolean =>
  /^(?:success(?:ful)?|succeeded|passed|ok|completed|finished|skipped|created|exit_code=0)$/i.test(outcome);

/** Whether an outcome is only the usual state of a thing, such as an account or a milestone. */
export const isUsual = (outcome: string): boolean =>
  /(?:^|=)(?:active|open|available|wellFormed|verified|none)$/i.test(outcome);
