import type { Contents } from '../release-contents.ts';
import type { ScenarioCluster } from './scenario.ts';

const BANNED = 'villain';

/** Creates an invitation, uses it once, and bans a user. */
export async function recordOperatorCommands(
  cluster: ScenarioCluster,
): Promise<NonNullable<Contents['operated']>> {
  const invitation = await cluster.operate('/invitations', {
    uses: 1_000,
    days: 3_650,
    note: 'for the future',
  });
  const newcomer = await cluster.connect('n2');
  const welcome = await newcomer.askTagged(`#q|register|${String(invitation['secret'])}|newcomer|secret`);
  if (welcome.at(-1)?.startsWith('#q|ok|') !== true)
    throw new Error(`no account by invitation: ${welcome.join('\n')}`);
  await (await cluster.connect('n1')).ask(`1|${BANNED}`);
  await cluster.operate(`/people/${BANNED}/ban`, { reason: 'was told twice' });
  const command = `0|${BANNED}123`;
  const reply = await (await cluster.connect('n3')).askTagged(`#q|${command}`);
  return { invitation: String(invitation['secret']), refused: { command, reply } };
}
