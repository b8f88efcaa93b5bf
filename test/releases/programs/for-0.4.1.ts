// A program as people wrote it for 0.4.1, by its manual. It stays as it is: it must compile and do the same
// with every later release. Its arguments: a folder, and the addresses of the nodes. It writes what it learnt
// as JSON.
import { join } from 'node:path';
import process from 'node:process';
import { ClientError, clearingIn, createClient, isConversationLine, mentions } from 'conclave/client';
import type {
  AccountClient,
  Change,
  Chat,
  ChatClient,
  ChatClientOptions,
  ClientErrorCode,
  ConversationLine,
  DeviceClient,
  FileClient,
  Hook,
  LineKind,
  Member,
  MessageClient,
  MessageRef,
  Outsider,
  PeopleClient,
  Person,
  PushedMessage,
  Rank,
  Reaction,
  Room,
  RoomChanges,
  RoomClient,
  SentMessage,
} from 'conclave/client';
import { bodyOf, ProposalError, startReplica } from 'conclave/raft';
import type { CommittedCommand, ReplicaMachine, RunningReplica, StateRestore } from 'conclave/raft';
import { tcpNetwork } from 'conclave/raft/tcp';

const [folder = '.', ...nodes] = process.argv.slice(2);
const learnt: Record<string, unknown> = {};
const changes: Change['kind'][] = [];

const codeOf = (work: Promise<unknown>): Promise<ClientErrorCode | 'done' | 'unknown'> =>
  work.then(
    () => 'done' as const,
    (error: unknown) => (error instanceof ClientError ? error.code : 'unknown'),
  );

/** Needs no more of a client than this. */
async function enter(client: AccountClient & PeopleClient, name: string, shown: string): Promise<string> {
  const { id } = await client.createAccount(name, 'a long secret');
  await client.setName(shown);
  return id;
}

/** The next line of this kind. */
async function next(lines: AsyncIterator<ConversationLine>, wanted: LineKind): Promise<ConversationLine> {
  for (;;) {
    const { value, done } = await lines.next();
    if (done === true) throw new Error(`there was no ${wanted}`);
    if (value.kind === wanted) return value;
  }
}

async function messages(ann: MessageClient & RoomClient, line: ConversationLine): Promise<void> {
  const ref: MessageRef = line;
  const answer: SentMessage = await ann.reply(ref, 'yes');
  await ann.edit(answer, 'yes, please');
  await ann.react(ref, '👍');
  await ann.pin(ref);
  const [reaction]: readonly Reaction[] = await ann.reactions(ref);
  const pins = await ann.pins('#tea');
  const thread = await ann.thread(line.id, { limit: 10 });
  const found = await ann.search('please', { in: '#tea', limit: 5 });
  learnt['messages'] = {
    reaction: [reaction?.emoji, reaction?.count, reaction?.by],
    pins: pins.map(({ text }) => text),
    thread: thread.map(({ kind, text, from }) => [kind, text, from]),
    found: found.map(({ text }) => text),
    shown: (await ann.show(answer)).about === line.id,
  };
  await ann.unpin(ref);
  await ann.unreact(ref, '👍');
  await ann.delete(answer);
}

async function rooms(ann: RoomClient, ben: RoomClient): Promise<void> {
  const rank: Rank = 'operator';
  const wishes: RoomChanges = { name: '#coffee', past: 'shown' };
  await ann.setTopic('#tea', 'green');
  await ann.setRank('#tea', 'ben', rank);
  await ben.changeRoom('#tea', wishes);
  const { path } = await ben.createHook('#coffee', 'kettle');
  const [hook]: readonly Hook[] = await ben.hooks('#coffee');
  const [room]: readonly Room[] = await ann.rooms();
  const there: readonly Member[] = await ann.members('#coffee');
  await ann.invite('#coffee', 'cem');
  const outside: readonly Outsider[] = await ann.outsiders('#coffee');
  const [chat]: readonly Chat[] = await ann.chats();
  const history = await ann.history('#coffee', { limit: 3 });
  learnt['rooms'] = {
    room: [room?.name, room?.topic, room?.members, room?.rank, room?.past, room?.entry, room?.writes],
    members: there.map(({ name, role, rank }) => [name, role, rank]),
    hook: [hook?.name, hook?.bot, hook?.by, hook?.used, path.startsWith('/hooks/')],
    outside: outside.map(({ name, is }) => [name, is]),
    chat: [chat?.name, chat?.notify],
    history: history.length,
  };
  await ben.deleteHook('#coffee', 'kettle');
  await ann.markRead({ conversation: '#coffee', id: history.at(-1)?.id ?? 1 });
}

async function people(ann: PeopleClient): Promise<void> {
  await ann.setStatus('tea');
  await ann.setAway('lunch');
  await ann.setNotify('#coffee', 'all');
  const found: readonly Person[] = await ann.people('müller');
  const { name, displayName, status, away, isBot, isOnline } = await ann.profile();
  learnt['people'] = {
    found: found.map((it) => it.name),
    profile: [name, displayName, status, away, isBot, isOnline],
  };
}

async function files(ann: FileClient, lines: AsyncIterator<ConversationLine>): Promise<void> {
  const bytes = new TextEncoder().encode('one spoon each');
  await ann.sendFile('ben', { name: 'recipe.txt', bytes }, { caption: 'for you' });
  let { file } = await next(lines, 'text');
  while (file === undefined) ({ file } = await next(lines, 'text'));
  learnt['file'] = [file.name, file.caption, new TextDecoder().decode(await ann.readFile(file))];
}

/** What answers everybody, and loses nothing when it dies. */
async function bot(options: ChatClientOptions, ann: ChatClient): Promise<void> {
  await using echo = createClient({ ...options, bot: true, stateFile: join(folder, 'echo.json') });
  await echo.createAccount('echo');
  const asked = await ann.send('echo', 'hello');
  for await (const message of echo.messages({ acknowledge: 'by-hand' })) {
    const { id, from, text }: PushedMessage = message;
    await echo.send(from, `You said: ${text}`, { answers: message });
    learnt['bot'] = [id === asked.id, from, text, isConversationLine(message), echo.account, asked.state];
    break;
  }
}

class Counter implements ReplicaMachine<number> {
  value = 0;
  apply(command: CommittedCommand): number {
    this.value += Number(new TextDecoder().decode(bodyOf(command)));
    return this.value;
  }
  takeSnapshot(): Iterable<Uint8Array> {
    return [new TextEncoder().encode(String(this.value))];
  }
  beginRestore(): StateRestore {
    let value = 0;
    return {
      add: (piece) => (value = Number(new TextDecoder().decode(piece))),
      finish: () => (this.value = value),
    };
  }
}

async function count(): Promise<void> {
  const open = (): Promise<RunningReplica<number>> =>
    startReplica({
      id: 'n1',
      nodes: ['n1'],
      network: tcpNetwork({ n1: '127.0.0.1:0' }),
      folder: join(folder, 'counter'),
      machine: new Counter(),
    });
  const first = await open();
  const five = await first.propose(new TextEncoder().encode('5'), { signal: AbortSignal.timeout(60_000) });
  await first.stop();
  const late = await first.propose(new Uint8Array()).catch((error: unknown) => error);
  await using again = await open();
  learnt['counter'] = [
    five,
    await again.propose(new TextEncoder().encode('2')),
    late instanceof ProposalError && late.code,
  ];
}

const options: ChatClientOptions = {
  nodes,
  onChange: ({ kind }) => changes.push(kind),
  giveUpAfterMs: 60_000,
};
const ann: DeviceClient = createClient({ ...options, as: 'device' });
const ben: DeviceClient = createClient({ ...options, as: 'device', notices: true });
const ids = [await enter(ann, 'ann', 'Anna Müller'), await enter(ben, 'ben', 'Ben')];
const cem: ChatClient = createClient({ nodes });
await cem.createAccount('cem');

await ann.createRoom('#tea', { entry: 'open', past: 'hidden' });
await ben.joinRoom('#tea');
const heard = ben.messages();
await ann.send('#tea', 'tea, @ben?');
const question = await next(heard, 'text');
learnt['heard'] = [
  question.conversation,
  question.from,
  mentions(question.text, 'ben'),
  clearingIn(question),
];
await messages(ann, question);
await rooms(ann, ben);
await people(ann);
await files(ann, heard);
await bot({ nodes }, ann);
await count();

await ann.send('cem', 'bye');
await cem.login('ben', 'a long secret').then(() => cem.login('cem'));
learnt['accounts'] = [ids, await cem.listAccounts('[ab].*'), (await cem.command('2')).code];
learnt['refusals'] = [
  await codeOf(cem.createAccount('ann')),
  await codeOf(cem.login('ann', 'wrong')),
  await codeOf(cem.send('nobody', 'hello')),
  await codeOf(cem.send('#coffee', 'hello')),
  await codeOf(cem.send('ann|ben', 'hello')),
];
learnt['changes'] = ['reactions', 'pins', 'chats'].filter((kind) => changes.some((it) => it === kind));
learnt['closed'] = [await ann.close(), await ben.close(), await cem.close(10_000)];
console.log(JSON.stringify(learnt));
