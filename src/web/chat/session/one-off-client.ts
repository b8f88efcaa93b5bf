import { ClientShell } from '../../../client/client-shell.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import type { RequestLine } from '../../../client/request-lines.ts';
import { ClientError } from '../../../client/requests.ts';
import type { SavedState } from '../../../client/saved-state.ts';
import { connectWeb, webClientOptions } from './connection.ts';

export interface OneOffClient {
  /** Null if none came in time. */
  readonly reply: ClientReply | null;
  /** Disconnects. Returns the state with which another client can continue the login; null without one. */
  readonly close: () => Promise<SavedState | null>;
}

/** Sends one command under a new client ID, which the browser does not save. */
export async function requestAsNewClient(line: RequestLine, timeoutMs: number): Promise<OneOffClient> {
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
  }
  return { reply, close: () => client.close(0).then(() => (client.login === null ? null : saved)) };
}
