import { randomBytes } from 'node:crypto';
import { idOfName } from '../../chat/text/account-ids.ts';
import { requestLine } from '../../client/request-lines.ts';
import { NO_OWNER, lastMemberOf, type Exposure } from '../../import-export/access.ts';
import { addMembers } from '../../import-export/import-run.ts';
import { createClient } from '../../client/create-client.ts';
import { ClientError } from '../../client/requests.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { operatorCredentials } from '../api/credentials.ts';
import { CliError, EXIT } from '../output.ts';
import { onStopSignals } from '../process-end.ts';
import type { ImportCluster } from './import-cluster.ts';

/** An imported account's `origin` is its ID in the export. This prefix marks a temporary account instead. */
const TEMPORARY_ORIGIN = 'temporary restrict';
const GIVE_UP_AFTER_MS = 30_000;

/**
 * Takes away the access that imported rooms allow beyond what their export does. Each `Exposure` lists that
 * excess: the room is open to all, is writable, or has outsiders (members that the export lacks).
 * Only a room operator (a moderator) can change this, so a temporary account joins each room with that rank,
 * and sends the chat protocol's commands, whose fields are separated by `|`. Members see its actions. It
 * cannot remove the owner or another room operator, and does not remove the last member.
 * @throws {CliError} if the cluster cannot be reached.
 */
export async function restrictRooms(
  cluster: ImportCluster,
  rooms: readonly Exposure[],
  options: ClusterOptions,
): Promise<void> {
  const { members } = await queryCluster(options, operatorCredentials(options));
  const nodes = members.map(({ client }) => client).filter((address) => address !== '');
  const client = createClient({ nodes, giveUpAfterMs: GIVE_UP_AFTER_MS, onMessage: () => undefined });
  const name = `import-${randomBytes(3).toString('hex')}`;

  // A signal closes the client. Its pending command then fails, and `finally` deletes the account.
  let isStopped = false;
  const stopListening = onStopSignals({
    stop() {
      isStopped = true;
      void client.close(0);
    },
    stopNow: () => process.exit(EXIT.unusable),
  });

  try {
    const { account, password } = await cluster.addTemporaryAccount(name, `${TEMPORARY_ORIGIN} ${name}`);
    // Log in with the one-time password, and replace it with a random one.
    await client.command(requestLine('log-in', idOfName(name), password, randomBytes(18).toString('hex')));

    for (const exposure of rooms) {
      const { room, access, isOpen, isWritable } = exposure;
      await addMembers(cluster, room, [{ account, rank: 'operator' }]);
      if (isOpen) await client.command(requestLine('room', room.name, 'entry', 'invited'));
      // An outsider who is only invited loses the invitation (rank `none`). A member is removed.
      for (const outsider of removable(exposure))
        await client.command(
          access.invited.includes(outsider.account)
            ? requestLine('rank', room.name, outsider.name, 'none')
            : requestLine('remove', room.name, outsider.name),
        );
      if (isWritable) await client.command(requestLine('room', room.name, 'writes', 'nobody'));
      await client.command(requestLine('leave', room.name));
    }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    if (isStopped) throw new CliError('interrupted. Run the same command to finish.');
    throw new CliError(
      `cannot restrict the rooms through the client addresses ${nodes.join(', ')}: ${error.message} Run the command on a machine that reaches them.`,
      { cause: error },
    );
  } finally {
    await client.close(0);
    await deleteTemporaryAccounts(cluster).finally(stopListening);
  }
}

/** The outsiders to remove. A room without an owner keeps one, if it would otherwise be deleted. */
function removable({ access, outsiders }: Exposure): Exposure['outsiders'] {
  const leaving = new Set(outsiders.map(({ account }) => account));
  const wouldEnd = access.owner === NO_OWNER && access.members.every((it) => leaving.has(it));
  return wouldEnd ? outsiders.filter(({ account }) => account !== lastMemberOf(access)) : outsiders;
}

export async function deleteTemporaryAccounts(cluster: ImportCluster): Promise<void> {
  for (const person of (await cluster.readFacts()).people)
    if (person.origin.startsWith(`${TEMPORARY_ORIGIN} `)) await cluster.deleteAccount(person.name);
}
