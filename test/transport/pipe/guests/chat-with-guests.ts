import type { OperatorCommand } from '../../../../src/chat/operator/index.ts';
import { NEWEST } from '../../../../src/chat/version-table.ts';
import type { FileService } from '../../../../src/transport/pipe/files.ts';
import { UNKNOWN_FILE_INFO } from '../../../../src/uploads/upload.ts';
import { ANN, GuardedChat, type Caller } from '../access/guarded-chat.ts';

export const CODE = 'TheCodeOfAnInvitation';

/** Every account has uploaded a file under every ID. */
const files: FileService = {
  site: null,
  makeKey: () => 'k'.repeat(43),
  issueUploadTicket: (_account, _bytes, done) => done({ ticket: 'a-ticket' }),
  ensureReplicated: (id, account, done) =>
    done({
      ...UNKNOWN_FILE_INFO,
      id,
      account,
      name: 'plan',
      bytes: 1,
      checksum: 'f'.repeat(64),
      clusterMs: 0,
    }),
};

/**
 * A team with two customers, each logged in on one device. Every password is `secret`.
 *
 * | room     | entry   | members                                       |
 * | -------- | ------- | --------------------------------------------- |
 * | #general | open    | ann (an administrator, who owns all), ben, sam |
 * | #acme    | private | ann, ben, the guest gus                       |
 * | #rival   | private | ann, the guest rita                           |
 *
 * So sam and rita are strangers to gus.
 */
export class ChatWithGuests extends GuardedChat {
  readonly ann = this.device().must(ANN);
  readonly ben = this.device().must('1|ben|secret');
  readonly sam = this.device().must('1|sam|secret');
  readonly gus: Caller;
  readonly rita: Caller;

  /** With an older `firstVersion`, a test can switch the chat to `version`. */
  constructor(version = NEWEST, firstVersion = version) {
    super(version, { files }, firstVersion);
    this.operate({ kind: 'registration', registration: 'invited' });
    this.operate({ kind: 'grant-admin', name: 'ann' });

    this.ann.must('create|#general|all', 'create|#acme|invited|all', 'create|#rival|invited');
    this.ann.must('add|#general|ben', 'add|#general|sam', 'add|#acme|ben');
    this.gus = this.inviteGuest('gus', '#acme');
    this.rita = this.inviteGuest('rita', '#rival');
  }

  inviteGuest(name: string, room: string): Caller {
    this.ann.must(`admin|invite-guest|${CODE}${name}|${room}`);
    return this.device().must(`register|${CODE}${name}|${name}|secret`);
  }

  /** Runs an operator command. Returns `ordered` for success, and otherwise the reason. */
  tryOperate(command: OperatorCommand): string {
    return this.base.operate(command);
  }

  logIn(name: string): Caller {
    return this.device().must(`0|${name}123|secret`);
  }
}

/** The lines of the reply to a request that succeeds, without their tags and without the last one. */
export const rowsOf = (caller: Caller, line: string): readonly string[] =>
  caller
    .must(line)
    .reply.split('\n')
    .slice(0, -1)
    .map((row) => row.split('|').slice(2).join('|'));

/** The first field of each line of a list. */
export const namesOf = (caller: Caller, line: string): readonly string[] =>
  rowsOf(caller, line).map((row) => row.split('|')[0]!);

/** Sends a message, and returns its ID. */
export const post = (caller: Caller, to: string, text: string): number =>
  Number(/id=(\d+)/.exec(caller.must(`3|${to}|${text}`).reply)![1]);

/** What the caller is sent while `act` runs. */
export function pushedDuring({ connection }: Caller, act: () => unknown): readonly string[] {
  connection.read();
  act();
  return connection.send();
}
