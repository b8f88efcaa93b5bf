/* Loads the script that reads times in the page's language. The page fetches it right after sign-in. */

import { language, type LanguageCode } from '../i18n/say.ts';
import { scriptLoader, type Script } from '../session/load-script.ts';
import type { TimeReader } from './typed-time/read-time.ts';

/** `bin/build/web.js` defines this constant, which tests lack. */
declare const TIME_READERS: Readonly<Record<LanguageCode, Script>> | undefined;

/** Resolves with null if the script cannot be had now. The next call then tries again. */
export const loadTimeReader: () => Promise<{ readonly readTime: TimeReader } | null> =
  typeof TIME_READERS === 'undefined' ? async () => null : scriptLoader(TIME_READERS[language]);
