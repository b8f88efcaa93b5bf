/*
 * Parsing of Linux's /proc/net/tcp and tcp6. A connection is identified as
 * `localPort remoteAddress remotePort`.
 *
 * The table is hexadecimal, with little-endian addresses: `0300000A:E088` is 10.0.0.3:57480, and `1A0A` is
 * port 6666. `st` is the state (01 established, 04 closing, 08 half-closed, 0A listening), and `tx_queue`
 * counts unacknowledged bytes.
 */

import { expect, it } from 'vitest';
import { unacknowledged, unanswered } from '../../../src/transport/pipe/tcp-table.ts';

const HEADER =
  '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n';

it('unanswered lists the connections whose peer has long been silent', () => {
  const table = `${HEADER}${[
    // Rows: listening; healthy; 3 retransmissions; 7 retransmissions; 9 window probes; closing.
    '   0: 0100007F:1A0A 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1 1 0',
    '   1: 0100007F:1A0A 0100007F:E086 01 00000000:00000000 02:000000B5 00000000     0        0 2 3 0',
    '   2: 0100007F:1A0A 0200000A:E087 01 00000010:00000000 01:000000B5 00000003     0        0 3 3 0',
    '   3: 0100007F:1A0A 0300000A:E088 01 00000010:00000000 01:000000B5 00000007  1000        0 4 3 0',
    '   4: 0100007F:1A0A 0400000A:E089 08 00000010:00000000 04:000000B5 00000000     0        9 5 3 0',
    '   5: 0100007F:1A0A 0500000A:E08A 04 00000010:00000000 01:000000B5 00000009     0        0 0 3 0',
  ].join('\n')}\n`;
  expect(unanswered(table)).toEqual(['6666 10.0.0.3 57480', '6666 10.0.0.4 57481']);
});

it('unanswered parses IPv6 and IPv4-mapped addresses', () => {
  const line = (address: string): string =>
    `   3: 00000000000000000000000001000000:1A0A ${address}:E088 01 00000010:00000000 01:000000B5 0000000A  1000        0 4 3 0\n`;
  expect(
    unanswered(line('B80D0120000000000000000001000000') + line('0000000000000000FFFF00000300000A')),
  ).toEqual(['6666 2001:db8::1 57480', '6666 ::ffff:10.0.0.3 57480']);
});

it('unacknowledged returns the unacknowledged bytes and half-close state for given ports', () => {
  const table = `${HEADER}${[
    // Rows: listening; healthy; bytes in flight; half-closed by the peer; closing; a port not in the set.
    '   0: 0100007F:1A0A 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1 1 0',
    '   1: 0100007F:1A0A 0100007F:E086 01 00000000:00000000 02:000000B5 00000000     0        0 2 3 0',
    '   2: 0100007F:1A0A 0200000A:E087 01 00000010:00000000 01:000000B5 00000003     0        0 3 3 0',
    '   3: 0100007F:1A0A 0300000A:E088 08 000001FF:00000000 01:000000B5 00000000  1000        0 4 3 0',
    '   4: 0100007F:1A0A 0400000A:E088 04 00000010:00000000 01:000000B5 00000009     0        0 0 3 0',
    '   5: 0100007F:1A0A 0500000A:E08A 01 00000010:00000000 01:000000B5 00000000     0        0 0 3 0',
  ].join('\n')}\n`;
  expect(unacknowledged(table, new Set([57478, 57479, 57480]))).toEqual([
    ['6666 127.0.0.1 57478', { bytes: 0, hasEnded: false }],
    ['6666 10.0.0.2 57479', { bytes: 16, hasEnded: false }],
    ['6666 10.0.0.3 57480', { bytes: 511, hasEnded: true }],
  ]);
});
