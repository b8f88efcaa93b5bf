/*
 * Loaded into every process of a test machine. All names under `.localhost` resolve to 127.0.0.1, but a
 * process can listen only on the name in `TEST_HOST`. `recover`, `restore` and `join` therefore see the other
 * machines as remote.
 */
import dns from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import { Server } from 'node:net';
import os from 'node:os';
import v8 from 'node:v8';

const ownHost = process.env.TEST_HOST;
const isMachine = (host) => typeof host === 'string' && host.endsWith('.localhost');

os.hostname = () => ownHost;

for (const resolver of [dns, dns.promises]) {
  const { lookup } = resolver;
  resolver.lookup = (host, ...rest) => lookup(isMachine(host) ? '127.0.0.1' : host, ...rest);
}

const listen = Reflect.get(Server.prototype, 'listen');
Server.prototype.listen = function (...args) {
  const host = args[0]?.host;
  if (!isMachine(host) || host === ownHost) return listen.apply(this, args);
  const error = Object.assign(new Error(`listen EADDRNOTAVAIL: ${host}`), { code: 'EADDRNOTAVAIL' });
  process.nextTick(() => this.emit('error', error));
  return this;
};

// A node tunes V8 for a long life, for which it starts twice and compiles much of its code early. These nodes
// live for seconds, so they keep the defaults. The tests in test/deploy run nodes with that tuning.
delete process.execve;
v8.setFlagsFromString = () => undefined;

syncBuiltinESMExports();
