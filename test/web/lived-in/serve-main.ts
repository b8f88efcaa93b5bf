import { once } from 'node:events';
import { Command } from 'commander';
import { abortOnSignals } from '../../../bench/abort-on-signals.ts';
import { parseCount } from '../../../bench/levels.ts';
import { formatAddress } from '../../../src/config/address.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { DEFAULT_SEED, FULL_SIZE, fillLivedInChat, type LivedInChat } from './lived-in-chat.ts';

/** `npm run lived-in` serves the full lived-in chat from a temporary folder, until it is interrupted. */
export async function main(argv: readonly string[]): Promise<void> {
  const { seed, released } = new Command('lived-in')
    .description("Starts a chat of a real team's size, for looking at the page.")
    .option('--seed <n>', 'draws other people, rooms and messages', parseCount, DEFAULT_SEED)
    .option('--released', 'leaves the unreleased version of the rules switched off', false)
    .parse([...argv])
    .opts<{ readonly seed: number; readonly released: boolean }>();

  const signal = abortOnSignals();
  const interrupted = once(signal, 'abort').then(() => null);
  process.stdout.write('Filling the chat…\n');

  const cluster = await RealCluster.launch({ nodes: 1, nextRules: !released });
  try {
    const chat = await Promise.race([fillLivedInChat(cluster, { size: FULL_SIZE, seed }), interrupted]);
    if (chat === null) return;

    process.stdout.write(instructions(cluster, chat));
    await interrupted;
  } catch (error) {
    // Ctrl+C also ends a running import, which is no failure.
    if (!signal.aborted) throw error;
  } finally {
    await cluster.remove();
  }
}

function instructions(cluster: RealCluster, { hero, admin, guest }: LivedInChat): string {
  return `
Open http://${formatAddress(cluster.node('n1').http)}/ and sign in:

  ${hero.name} (back from a holiday), with the password ${hero.password}
  ${admin.name} (an administrator), with the password ${admin.password}
  ${guest.name} (a guest), with the password ${guest.password}
  alex.kim, or any other colleague, without a password

Ctrl+C stops the chat, and deletes it.
`;
}
