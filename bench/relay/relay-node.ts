import { join } from 'node:path';
import { BareChat } from './bare-chat.ts';
import { openGroupLog } from './group-log.ts';
import { startFollower } from './relay-follower.ts';
import { startLeader } from './relay-leader.ts';

/**
 * One of the three processes of the bare relay, which writes lines to three disks and acknowledges them. It
 * has no Raft, checksums or state, so it is an upper bound for the speed of any replicated line server in
 * Node. With `chat`, each process also runs a minimal chat.
 * Arguments: role, `lines` or `chat`, port, folder, and for the leader the ports of its followers.
 */
export function main([role, content, port, folder, ...followers]: readonly string[]): void {
  const log = openGroupLog(join(folder ?? '.', 'relay.log'));
  const chat = content === 'chat' ? new BareChat() : null;
  if (role === 'leader') startLeader(Number(port), followers.map(Number), log, chat);
  else startFollower(Number(port), log, chat);
  process.on('disconnect', () => process.exit(0));
}
