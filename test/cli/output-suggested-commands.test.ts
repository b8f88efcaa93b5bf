/*
 * Messages suggest commands to run. These tests check that a suggested command works as printed, however
 * Conclave was installed, and that JSON output is safe for a terminal.
 */

import { expect, it } from 'vitest';
import { configVariable, jsonLine, ownCommand, visibleJson } from '../../src/cli/output.ts';

const INSTALLED = '/srv/node_modules/conclave';
const BIN_LINK = '/srv/node_modules/.bin/conclave';
const NPX = 'npx --no conclave';
const NPX_ENVIRONMENT = { npm_command: 'exec', PATH: '/srv/node_modules/.bin:/cache/node_modules/.bin' };

// Each case is a label, Conclave's folder, the path by which it was called, the working directory, the
// environment, and the expected command.
it.each<[string, string, string, string, NodeJS.ProcessEnv, string]>([
  ['through npx', INSTALLED, BIN_LINK, '/srv', NPX_ENVIRONMENT, NPX],
  ['installed in this folder', INSTALLED, BIN_LINK, '/srv', {}, NPX],
  ['linked into this folder', '/clone', BIN_LINK, '/srv', {}, NPX],
  ['in a clone', '/clone', '/clone/bin/conclave.js', '/clone', {}, NPX],
  ['below a clone', '/clone', '/cache/node_modules/.bin/conclave', '/clone/cluster', NPX_ENVIRONMENT, NPX],
  ['outside a clone', '/clone', '/clone/bin/conclave.js', '/srv', {}, '/clone/bin/conclave.js'],
  [
    'through npx, from elsewhere',
    INSTALLED,
    BIN_LINK,
    '/home',
    NPX_ENVIRONMENT,
    `${INSTALLED}/bin/conclave.js`,
  ],
  [
    'on the path',
    '/usr/lib/node_modules/conclave',
    '/usr/bin/conclave',
    '/srv',
    { PATH: '/bin:/usr/bin' },
    'conclave',
  ],
  [
    'installed elsewhere',
    '/my chat/node_modules/conclave',
    '/my chat/node_modules/.bin/conclave',
    '/srv',
    {},
    "'/my chat/node_modules/.bin/conclave'",
  ],
  [
    'through the script of deploy/',
    INSTALLED,
    `${INSTALLED}/bin/conclave.js`,
    '/',
    { CONCLAVE_COMMAND: 'conclave' },
    'conclave',
  ],
  [
    'by a name that would break a line of JSON',
    INSTALLED,
    BIN_LINK,
    '/srv',
    { CONCLAVE_COMMAND: 'say "hi"' },
    NPX,
  ],
])(
  'suggests a command that works for this installation: %s',
  (_, program, script, folder, environment, command) => {
    expect(ownCommand(script, folder, environment, program)).toBe(command);
  },
);

it('prefixes suggested commands with CONCLAVE_CONFIG if --config chose another file', () => {
  expect(configVariable(['status', '--config', 'a b.json'], '/srv')).toBe("CONCLAVE_CONFIG='./a b.json' ");
  expect(configVariable(['status', '--config=/etc/c.json'], '/srv')).toBe('CONCLAVE_CONFIG=/etc/c.json ');
  expect(configVariable(['status'], '/srv')).toBe('');
  expect(configVariable(['status', '--config', 'cluster.config.json'], process.cwd())).toBe('');
});

it('escapes control and invisible characters in JSON output without changing the value', () => {
  const value = { note: 'a\u001b[2J\u009b31m\u202eb\nc', emoji: '👩‍🚀' };
  const line = jsonLine(value);
  expect(line).not.toMatch(/[\p{Cc}\p{Cf}]/u);
  expect(JSON.parse(line)).toEqual(value);
  expect(visibleJson('{"msg":"\u0085"}\n')).toBe('{"msg":"\\u0085"}\n');
});
