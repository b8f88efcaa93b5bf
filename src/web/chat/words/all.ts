/* The translation functions for the lazy bundle. Importing this file registers the English texts that the sign-in page does not need. */

import type { ComponentChildren } from 'preact';
import { englishAnswers } from './answers.ts';
import { rest } from './en.ts';
import type { first } from './first/en.ts';
import type { Say, InlineText } from './say.ts';
import * as page from './say.ts';

page.addEnglishTexts(rest, englishAnswers);

type All = typeof first & typeof rest;

/** `say` for lazily loaded code. It accepts all texts, including those written inline at the call. */
export const say = page.say as Say<All, string | number, string, InlineText>;
export const sayWith = page.sayWith as Say<All, ComponentChildren, ComponentChildren[], InlineText>;
