/*
 * Nodes connect exactly if they share a current credential, and nothing travels under a retired one. That
 * holds for Raft's links and for the transfer of files.
 *
 * A *case* gives the dialler and the acceptor a list of one or two credentials each, and replaces one of the
 * lists at one step of the handshake, or afterwards. All cases are tried, except those that only swap the
 * secrets' names. The deep run adds a third secret, and lists that begin with plaintext.
 */

import assert from 'node:assert/strict';
import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { describe, it, onTestFinished } from 'vitest';
import { formatAddress } from '../../../src/config/address.ts';
import { HttpPeers, PeerFilesServer } from '../../../src/transport/http/peer-files.ts';
import { tcpNetwork } from '../../../src/transport/peers/index.ts';
import type { FileStore } from '../../../src/uploads/file-store.ts';
import type { FileSource, Upload } from '../../../src/uploads/upload.ts';
import { IS_DEEP } from '../../support/test-depth.ts';
import { within } from '../../support/until.ts';
import {
  CREDENTIALS,
  SECRETS,
  Stage,
  inOrder,
  sharedBy,
  timeouts,
  type Case,
  type List,
  type Step,
} from './credential-stage.ts';
import { Endpoint, endpoint } from './link-harness.ts';

const letters = IS_DEEP ? ['a', 'b', 'c', 'p'] : ['a', 'b', 'p'];
const LISTS = letters
  .flatMap((first) => letters.map((second) => (first === second ? first : first + second)))
  .filter((list) => IS_DEEP || !/^p./.test(list));

/** The steps that a handshake has without a change. With a shared secret, TLS adds flights. */
function stepsOf(dialler: List, acceptor: List, tlsFlights: number, plainFlights: number): Step[] {
  const shared = sharedBy(dialler, acceptor);
  const tried = inOrder(dialler).filter((_, at, all) => shared === undefined || at <= all.indexOf(shared));
  const flightsOf = (letter: string): number =>
    letter !== shared ? 2 : letter === 'p' ? plainFlights : tlsFlights;

  const steps = tried.flatMap((letter, attempt) =>
    Array.from({ length: 1 + flightsOf(letter) }, (_, flight) => ({ attempt, flight })),
  );
  return [...steps, 'afterwards'];
}

function* casesWith(tlsFlights: number, plainFlights: number): Generator<Case> {
  for (const dialler of LISTS)
    for (const acceptor of LISTS)
      for (const next of LISTS) {
        // The secrets are alike, so they may as well first appear in the order a, b, c.
        const secrets = [...new Set((dialler + acceptor + next).replaceAll('p', ''))].join('');
        if (!'abc'.startsWith(secrets)) continue;

        for (const step of stepsOf(dialler, acceptor, tlsFlights, plainFlights))
          for (const side of ['dialler', 'acceptor'] as const) yield { dialler, acceptor, side, next, step };
      }
}

async function playLink(one: Case): Promise<void> {
  await using stage = new Stage(one);
  const { acceptor } = stage;
  const dialler = new Endpoint('n1');
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => dialler.close());

  // From the change on, each connection gets a frame that names its credential.
  const send = (): void => {
    if (stage.earlierAttempts !== null) dialler.send('n2', stage.inUse);
  };
  stage.onChange = send;
  stage.tellDialler = () => dialler.links!.credentialsChanged();
  acceptor.onProgress = stage.progress;
  dialler.onProgress = () => {
    if (dialler.calls.at(-1)?.startsWith('connected')) send();
    stage.progress();
  };
  await dialler.open({ n2: await stage.open() }, { credentials: stage.credentialsOf('dialler'), timeouts });

  const last = (): string => dialler.calls.at(-1) ?? '';
  if (one.step === 'afterwards') {
    await stage.until('an outcome', () => dialler.calls.length > 0);
    assert.match(last(), stage.isShared ? /^connected/ : /^refused by n2: .*cluster\.secret\.json/);
    if (stage.isShared)
      assert.equal(stage.inUse, sharedBy(one.dialler, one.acceptor), 'not the first choice');
    stage.change();
  } else await stage.until('reaching the step', () => stage.earlierAttempts !== null);

  // A refusal is not reported twice, so it counts only once every current credential has failed again.
  const hasFailed = (letter: string): boolean =>
    stage.attempts.slice(stage.earlierAttempts! - 1).some((it) => it.letter === letter && it.isOver);
  const isRefused = (): boolean =>
    last().startsWith('refused by n2') && stage.lists.dialler.split('').every(hasFailed);
  await stage.until(
    stage.isShared ? 'connecting' : 'reporting a refusal',
    () => acceptor.texts.length > 0 || (!stage.isShared && isRefused()),
  );

  assert(
    acceptor.texts.every((letter) => stage.isCurrent(letter)),
    'a frame travels under a retired credential',
  );
  if (stage.isHarmless) assert.deepEqual(dialler.calls, ['connected n2 ab'], 'a good connection is broken');
}

async function playTransfer(one: Case): Promise<void> {
  await using stage = new Stage(one);

  // The file has two parts, and the second is written after the change.
  const changed = Promise.withResolvers<void>();
  stage.onChange = changed.resolve;
  async function* source(): FileSource {
    yield Buffer.from('1');
    await changed.promise;
    yield Buffer.from('2');
    return {} as Upload;
  }

  const leaks: string[] = [];
  const receiveCopy = async (_id: string, body: Readable): Promise<void> => {
    const { inUse } = stage;
    for await (const part of body) {
      const isAllowed = String(part).includes('2')
        ? stage.isCurrent(inUse)
        : stage.lists.acceptor.includes(inUse);
      if (!isAllowed) leaks.push(inUse);
      if (stage.earlierAttempts === null) stage.change();
    }
  };
  const server = new PeerFilesServer({ receiveCopy } as unknown as FileStore, () => 'cluster');
  const address = formatAddress(await stage.open(server));
  const credentials = stage.credentialsOf('dialler');
  const peers = new HttpPeers({ addressOf: () => address, credentials, clusterId: () => 'cluster' });
  stage.tellDialler = () => peers.credentialsChanged();
  const isStored = async (): Promise<boolean> => {
    const [{ status }] = await Promise.allSettled([peers.send(stage.acceptor.id, 'ab'.repeat(16), source())]);
    await stage.until('closing', () => stage.attempts.every(({ isOver }) => isOver));
    return status === 'fulfilled';
  };

  const isFirstStored = await isStored();
  if (one.step === 'afterwards' && stage.earlierAttempts === null) stage.change();
  assert(stage.earlierAttempts !== null, 'the handshake does not reach the step');
  assert(isFirstStored || !stage.isHarmless, 'a good transfer is broken');
  assert(!isFirstStored || stage.isShared, 'a file is stored without a shared credential');

  assert.equal(await isStored(), stage.isShared, 'the next transfer has the wrong outcome');
  assert.deepEqual(leaks, [], 'a file travels under a retired credential');
}

/** Plays some cases at a time, so that their pauses before a redial overlap. */
async function playAll(
  cases: Generator<Case>,
  atOnce: number,
  play: (one: Case) => Promise<void>,
): Promise<void> {
  const playRest = async (): Promise<void> => {
    for (const one of cases)
      await within('the case ends', play(one)).catch((cause: Error) => {
        throw new Error(`${JSON.stringify(one)}: ${cause.message}`, { cause });
      });
  };
  await Promise.all(Array.from({ length: atOnce }, playRest));
}

describe('two nodes with any credentials, of which one changes them at any step', () => {
  it('are linked exactly if they share a current one, and otherwise report a refusal', () =>
    playAll(casesWith(4, 2), 24, playLink));

  it('transfer a file exactly if they share a current one', () => playAll(casesWith(3, 1), 2, playTransfer));
});

describe.each(['dialler', 'acceptor'] as const)(
  'transfers in progress, when the %s retires a secret',
  (side) => {
    const threeLetters = ['a', 'b'].flatMap((x) => ['a', 'b'].flatMap((y) => [`${x}${y}a`, `${x}${y}b`]));

    it.each(threeLetters)('fail exactly if they use it, with the secrets %s', async (used) => {
      const lists = { dialler: 'ab', acceptor: 'ab' };
      const credentialsOf = (one: typeof side) => () => lists[one].split('').map((it) => CREDENTIALS[it]!);

      // Each file has two parts, and the second is written after the change.
      const changed = Promise.withResolvers<void>();
      async function* source(): FileSource {
        yield Buffer.from('1');
        await changed.promise;
        yield Buffer.from('2');
        return {} as Upload;
      }

      let arrived = Promise.withResolvers<void>();
      const receiveCopy = async (_id: string, body: Readable): Promise<void> => {
        arrived.resolve();
        await finished(body.resume());
      };
      const server = new PeerFilesServer({ receiveCopy } as unknown as FileStore, () => 'cluster');
      const n2 = endpoint('n2');
      const at = await n2.open(
        {},
        { credentials: credentialsOf('acceptor'), timeouts, serveHttp: server.serve },
      );
      const credentials = credentialsOf('dialler');
      const peers = new HttpPeers({
        addressOf: () => formatAddress(at),
        credentials,
        clusterId: () => 'cluster',
      });
      onTestFinished(() => peers.close());

      const outcomes: Promise<string>[] = [];
      for (const letter of used) {
        lists.dialler = letter === 'a' ? 'ab' : 'ba';
        arrived = Promise.withResolvers();
        const sent = peers.send(n2.id, 'ab'.repeat(16), source());
        outcomes.push(sent.then(() => letter).catch(() => '-'));
        await within('the transfer has begun', arrived.promise);
      }

      lists[side] = 'b';
      (side === 'dialler' ? peers : n2.links!).credentialsChanged();
      changed.resolve();
      assert.equal((await within('all end', Promise.all(outcomes))).join(''), used.replaceAll('a', '-'));
    });
  },
);

describe.each(['listed', 'unlisted'])('the connections to and from a peer that is %s', (standing) => {
  it.each([
    ['b', 'outgoing'],
    ['a', 'incoming'],
  ])('use two secrets, and keeping only %s replaces just the %s one', async (kept, replaced) => {
    const [n1, n2] = [endpoint('n1'), endpoint('n2')];
    let list = [CREDENTIALS['a']!, CREDENTIALS['b']!];
    const reversed = list.toReversed();
    const at = await n2.open({}, { credentials: () => reversed, timeouts });
    n2.address = formatAddress(at);
    n2.setPeers({
      n1: await n1.open(standing === 'listed' ? { n2: at } : {}, { credentials: () => list, timeouts }),
    });
    await Promise.all([n1.untilCall('connected n2 ab'), n2.untilCall('connected n1 ab')]);

    n1.forget();
    list = [CREDENTIALS[kept]!];
    n1.links!.credentialsChanged();
    const kinds = n1.events.map(({ kind }) => kind);
    assert.deepEqual(kinds, [replaced === 'outgoing' ? 'disconnected' : 'closed-incoming']);
    await n1.untilCall(replaced === 'outgoing' ? 'connected n2 ab' : 'accepted n2 ab');
  });
});

describe('tcpNetwork', () => {
  const pairs = LISTS.flatMap((list) => letters.map((letter) => [list, letter] as const));

  it.each(pairs)(
    'with the list %s connects to a node with %s exactly if it has that',
    async (list, letter) => {
      const at = await endpoint('n2').open({}, { credentials: () => [CREDENTIALS[letter]!], timeouts });
      const secrets = list.split('').flatMap((one) => SECRETS[one] ?? []);
      const options = { secrets, ...(list.includes('p') && { plain: 'taken' as const }) };

      const n1 = new Endpoint('n1');
      const network = await tcpNetwork({ n1: '127.0.0.1:0', n2: formatAddress(at) }, options)(n1);
      onTestFinished(async () => await network[Symbol.asyncDispose]?.());
      await n1.until(() => n1.calls.length > 0);
      assert.match(n1.calls[0]!, list.includes(letter) ? /^connected n2/ : /^refused by n2/);
    },
  );
});
