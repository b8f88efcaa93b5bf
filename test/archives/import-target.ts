import { createHash } from 'node:crypto';
import type { Archive } from '../../src/archives/archive.ts';
import { ImportRun, type Batch, type Imported, type ImportTarget } from '../../src/archives/import-run.ts';
import { withEarlierOrigin, withReusedNames } from '../../src/archives/earlier-import.ts';
import { originOf, planFor } from '../../src/archives/plan.ts';
import { openArchive, survey } from '../../src/archives/survey.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { accountIndex } from '../../src/chat/ids.ts';
import { n1, type Chat, type Seat } from '../chat/harness.ts';
import { READ_BYTES } from './made-archives.ts';

const NODE: Seat = { node: n1, number: 0 };

export interface ImportChoices {
  readonly same?: readonly string[] | null;
  readonly guests?: readonly string[];
  /** It stops taking lines after so many batches. */
  readonly mostBatches?: number;
  /** Is given the IDs of files. */
  readonly uploaded?: string[];
}

/** A cluster of one machine. */
const clusterOf = (
  chat: Chat,
  archive: Archive,
  { mostBatches = Infinity, uploaded = [] }: ImportChoices,
): ImportTarget => {
  let batches = 0;
  return {
    facts: async () => chat.machine.whole().facts(),
    async welcome(people, from) {
      const coming = people.map(({ what, name, is, hasSharedMail }) => ({
        origin: originOf(archive, what),
        account: accountIndex(
          is === 'same'
            ? (chat.machine
                .whole()
                .facts()
                .people.find((it) => it.name === name)?.account ?? 0)
            : 0,
        ),
        name,
        displayName: what.displayName,
        mail: hasSharedMail === true ? '' : what.mail,
        passwordHash: 'x',
        forMs: 1,
      }));
      chat.do(NODE, { kind: 'bring-people', by: 'root', from, people: coming });
    },
    async bring(batch: Batch) {
      batches += 1;
      if (batches > mostBatches) throw new Error('the cable is out');
      const result = chat.do(NODE, { kind: 'bring', ...batch } as unknown as CommandBody);
      if (result.kind === 'done') return { kind: 'done', lastMs: result.wallTimeMs };
      return { kind: result.kind === 'full' ? 'full' : 'taken' };
    },
    upload: async ({ id, name, bytes }) => {
      uploaded.push(id);
      const made = createHash('sha256').update(id).digest('hex').slice(0, 32);
      return { id: made, name, bytes, type: 'image/png', checksum: 'c', width: null, height: null };
    },
  };
};

/** Brings an archive into a chat. */
export async function importInto(chat: Chat, path: string, choices: ImportChoices = {}): Promise<Imported> {
  const facts = chat.machine.whole().facts();
  const { same = null, guests = [] } = choices;
  const archive = withReusedNames(
    withEarlierOrigin(await openArchive(path, READ_BYTES), facts),
    facts,
    same ?? [],
  );
  const plan = planFor(archive, facts, { same, guests, takeNames: false });
  const found = await survey(archive, plan, () => undefined);
  try {
    return await new ImportRun(
      archive,
      found,
      plan,
      clusterOf(chat, archive, choices),
      () => undefined,
    ).run();
  } finally {
    found.lines.close();
    await archive.close();
  }
}
