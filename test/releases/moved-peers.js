/*
 * Preloaded into nodes that run on stored data, whose log has outdated peer addresses. Redirects each
 * connection to the peer's current address. MOVED_PEERS holds a JSON object that maps old addresses to new
 * ones.
 */
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';

const moved = JSON.parse(process.env.MOVED_PEERS ?? '{}');
const { connect } = net;

net.connect = (options, ...rest) => {
  const current = moved[`${options?.host}:${options?.port}`];
  return connect(current === undefined ? options : { ...options, ...current }, ...rest);
};
syncBuiltinESMExports();
