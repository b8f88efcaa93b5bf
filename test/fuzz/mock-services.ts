/* The servers on loopback that a fuzzed node may contact. Every field that names a host names one of them. */

import { pbkdf2Sync } from 'node:crypto';
import tls from 'node:tls';
import { ScryptPool } from '../../src/transport/pipe/passwords/scrypt-pool.ts';
import { ConfigurableProvider } from '../support/identity-providers.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { PushService } from '../support/push-service.ts';
import { SecureServer } from '../support/secure-server.ts';

export interface MockServices {
  readonly mail: TestMailServer;
  readonly push: PushService;
  readonly provider: ConfigurableProvider;
  /** Answers 404. It is the target of links, and the address of new members, which thus never join. */
  readonly other: SecureServer;
  close(): void;
}

/** Until `close`, this process also trusts the servers' certificate, and hashes passwords cheaply. */
export async function openMockServices(): Promise<MockServices> {
  const servers = {
    mail: await TestMailServer.open(),
    push: await PushService.open(),
    provider: await ConfigurableProvider.open(),
    other: await new SecureServer().listen(),
  };

  // These are no spies, because a spy would keep the arguments of every call.
  const { connect } = tls;
  const connectTrusting = (options: tls.ConnectionOptions, onConnect?: () => void): tls.TLSSocket =>
    connect({ ca: servers.other.ca, ...options }, onConnect);
  Object.assign(tls, { connect: connectTrusting });

  const run = Reflect.get(ScryptPool.prototype, 'run');
  ScryptPool.prototype.run = ({ password, salt, keyBytes }, _mayDelegate, done) =>
    void setImmediate(done, pbkdf2Sync(password, salt, 1, keyBytes, 'sha256'));

  const close = (): void => {
    ScryptPool.prototype.run = run;
    Object.assign(tls, { connect });
    for (const server of Object.values(servers)) server.close();
  };
  return { ...servers, close };
}
