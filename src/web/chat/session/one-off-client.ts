import { ClientShell } from '../../../client/client-shell.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import { ClientError } from '../../../client/requests.ts';
import type { SavedState } from '../../../client/saved-state.ts';
import { connectWeb, webClientOptions } from './connection.ts';

export interface OneOffResult {
  /** Null if none came in time. */
  readonly reply: ClientReply | null;
  /** The state with which another client can continue under the same ID. */
  readonly saved: SavedState | null;
}

/** Sends one command under a new client ID, which the browser does not save. */
export async function requestAsNewClient(line: string, timeoutMs: number): Promise<OneOffResult> {
  let saved: SavedState | null = null;
  // The goodbye may stay unanswered, and the next client must not repeat it.
  const save = (state: SavedState): void => void (saved = { ...state, unanswered: [], waiting: [] });

  // Nobody reads this client's messages, so it acknowledges none.
  const client = new ClientShell(
    { ...webClientOptions(), acknowledge: 'when-read' },
    { connect: connectWeb, saved: null, save },
    () => undefined,
  );
  client.start();

  let reply: ClientReply | null = null;
  try {
    reply = await client.request(line, { signal: AbortSignal.timeout(timeoutMs) });
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
  } finally {
    await client.close(0);
  }
  return { reply, saved };
}
