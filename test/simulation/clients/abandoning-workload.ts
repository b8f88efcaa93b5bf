import { HOOK_CODES, type Texts } from './workload.ts';

/**
 * A device's endless visits to a room. If the visits of two users overlap, the second to leave abandons the
 * room. The device also leaves the imported room, whose messages are all by others.
 */
export function* abandoningLines(texts: Texts): Generator<string, never> {
  for (;;) {
    yield 'create|#yard';
    yield 'join|#yard';
    yield `3|#yard|${texts.next()}`;
    yield `hook|#yard|alerts|${HOOK_CODES[0]}`;
    yield 'leave|#yard';
    yield 'leave|#old';
  }
}
