import { MAX_DATE_MS } from '../text/search-terms.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';

/** A snapshot stores some times plus one, so that 0 can mean that there is none. */
const MAX_STORED_MS = Number.MAX_SAFE_INTEGER - 1;

/**
 * Limits a sum of times to the last date that can be printed. Older rules keep every value that a snapshot
 * can hold, so that their hashes stay the same.
 */
export const clampTime = ({ rules }: ChatState, ms: number): number =>
  Math.min(ms, rules < VERSION_WITH.correctedClocks ? MAX_STORED_MS : MAX_DATE_MS);
