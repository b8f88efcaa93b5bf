/*
 * The worker that colors code. Its first message shows that it has loaded. It then answers each request with
 * the code's tokens. `highlighter.ts` is the other end.
 */

import type { HighlightRequest } from './highlighter.ts';
import { tokenize } from './tokenize.ts';

addEventListener('message', ({ data: { code, grammar } }: MessageEvent<HighlightRequest>) =>
  postMessage(tokenize(code, grammar)),
);
postMessage([]);
