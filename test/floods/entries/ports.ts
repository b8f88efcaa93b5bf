/* Connections to every port that never get as far as a request. */

import { NO_BYTES, PORTS, times, type Context, type Entry, type Group, type Port } from '../flood.ts';

/** The header of a TLS record that announces a handshake message of 512 bytes. */
const TLS_RECORD_HEADER = Buffer.from([0x16, 3, 1, 2, 0]);

const noise = ({ random }: Context): Buffer => Buffer.from(times(40, () => random.below(256)));

const entryFor = (port: Port): Entry => ({
  name: `connections to the port ${port}`,
  port,
  request(context) {
    const { flood, connection } = context;
    const quiet = connection % 2 === 0 ? NO_BYTES : TLS_RECORD_HEADER;
    return { head: NO_BYTES, body: flood.body === 'malformed' ? noise(context) : quiet };
  },
  // The pipe protocol has no idle timeout.
  mayIdle: () => port === 'client',
});

const ENTRIES = PORTS.map(entryFor);

export const BARE_CONNECTIONS: Group = {
  name: 'bare connections',
  credentials: ['none'],
  bodies: ['ordinary', 'malformed'],
  paces: ['one each', 'abandoned'],
  senders: ['one', 'many'],
  troubles: ['no trouble'],
  hardest: [],
  entries: () => ENTRIES,
  // A single port gets more than the 512 handshakes that it allows.
  size: () => ({ connections: 600, requestsEach: 1 }),
};
