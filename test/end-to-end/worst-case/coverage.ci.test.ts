/* A new command, query or route fails these tests until it has a step in the walk (walk.ts). */

import { describe, expect, it } from 'vitest';
import { PROTOCOL_REQUESTS } from '../../../src/chat/commands/index.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { buildHttpApp, routesOf, type HttpServerOptions } from '../../../src/transport/http/http-server.ts';
import { COMMANDS as IRC_COMMANDS } from '../../../src/transport/irc/commands/index.ts';
import { ITINERARY } from './itinerary.ts';
import { IRC_STEPS } from './steps.ts';

const TITLES = ITINERARY.map(([title]) => title);

describe('coverage of the worst-case steps', () => {
  it('includes every command and query', () => {
    expect(TITLES).toEqual(
      expect.arrayContaining(
        PROTOCOL_REQUESTS.flatMap(({ kind, sinceVersion }) => (sinceVersion <= NEWEST ? kind : [])),
      ),
    );
  });

  it('includes every IRC command', () => {
    expect(Object.keys(IRC_STEPS).sort()).toEqual([...IRC_COMMANDS.keys()].sort());
  });

  it('includes every HTTP route', async () => {
    // Routes are only listed here, so each of their sources can be empty.
    const sources = ['source', 'metrics', 'events', 'hooks', 'files', 'logins', 'mail'].map((name) => [
      name,
      {},
    ]);
    const admin = { people: {}, imports: {}, openBackup: {}, sharedSettings: {} };
    const options = {
      ...Object.fromEntries(sources),
      admin,
      address: { host: '127.0.0.1', port: 0 },
      maxConnections: 1,
    };
    const app = buildHttpApp(options as HttpServerOptions);
    await app.ready();
    const routes = routesOf(app).flatMap(({ method, url }) => (method === 'HEAD' ? [] : `${method} ${url}`));
    const covered = TITLES.filter((title) => /^[A-Z]+ [/*]/.test(title));
    expect(covered.sort()).toEqual(routes.sort());
  });
});
