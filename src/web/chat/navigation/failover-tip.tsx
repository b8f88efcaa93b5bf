/*
 * The banner for somebody who runs a whole cluster with `conclave up`. It invites them to kill a node, and
 * then says which one died, which one leads, and how to restart the dead one.
 */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { shellCommand } from '../../../base/shell-command.ts';
import { siteNodes } from '../../shared/connections/site-nodes.ts';
import { formatList, say, sayWith } from '../i18n/say.ts';
import type { ConnectionState } from '../model/chat-state.ts';
import { assessCluster, type ClusterSummary, type NodeReport } from '../model/local-cluster.ts';
import { browserStorage } from '../session/device-storage.ts';
import { isLoopback, ownNodeSetting } from '../session/page-parameters.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { IconButton } from '../ui/elements.tsx';

const DISMISSED_KEY = 'conclave.failover-tip';
const POLL_EVERY_MS = 1_000;
/** Long enough that the banner does not come and go on a busy machine. */
const TIMEOUT_MS = 4_000;

interface TipProps {
  readonly connection: ConnectionState;
}

/** Shows and requests nothing in a production chat, or for a visitor from another machine. */
export function FailoverTip({ connection }: TipProps): JSX.Element | null {
  const command = ownNodeSetting('restart');
  if (command === null || !isLoopback()) return null;
  return (
    <div role="status">
      <Tip connection={connection} command={command} />
    </div>
  );
}

/** `command` restarts a node, and has `%node%` in place of its ID. */
function Tip({ connection, command }: TipProps & { readonly command: string }): JSX.Element | null {
  const storage = browserStorage('localStorage');
  const cluster = useClusterSummary();
  const [dismissedNews, setDismissedNews] = useState<string | null>(null);
  if (cluster === null) return null;

  // The invitation is dismissed for good, but news only until there is other news.
  const { down, leader, lacksMajority, pidToKill } = cluster;
  const news = newsOf(cluster);
  const invites = pidToKill !== null && down.length === 0 && storage.getItem(DISMISSED_KEY) === null;
  if (news === dismissedNews || (news === '' && !invites)) return null;
  if (dismissedNews !== null) setDismissedNews(null);

  const dismiss = (): void => {
    storage.setItem(DISMISSED_KEY, 'dismissed');
    setDismissedNews(news);
  };

  // The link leads to a running node, because the one that served this page may be dead by now. It must not
  // be the link with the buttons, or everybody who can load the chat could kill nodes.
  const running = siteNodes().filter(({ id }) => !down.includes(id));
  const own = running.find(({ id }) => connection.kind === 'connected' && id === connection.node);
  const leaderless = say(lacksMajority ? 'noMajority' : 'noLeaderYet');

  return (
    <div class="failover-tip">
      <div>
        <strong>{news || say('Kill a server, and keep typing')}</strong>
        {invites && (
          <p>
            {sayWith('failoverTip', {
              n: running.length,
              command: <code>{shellCommand('kill -9', [pidToKill])}</code>,
            })}
          </p>
        )}
        <p>
          {leader === null ? leaderless : say('leadsNow', { node: leader })}{' '}
          {own !== undefined && say('connectedTo', { node: own.id })}{' '}
          <a href={`${(own ?? running[0])?.url ?? ''}/cluster`} target="_blank" rel="noreferrer">
            {say('seeCluster')}
          </a>
        </p>
        {down.map((node) => (
          <p key={node}>
            {say('bringBack', { node })} <code>{command.replace('%node%', node)}</code>
          </p>
        ))}
      </div>
      <IconButton icon="close" label={say('Hide this tip')} onClick={dismiss} />
    </div>
  );
}

/** The headline about the nodes that are down or back; empty if there are none. */
function newsOf({ down, back, seen }: ClusterSummary): string {
  const nodes = down.length > 0 ? down : back;
  if (nodes.length === 0) return '';

  const values = { n: nodes.length, names: formatList(nodes) };
  if (down.length === 0) return say('nodesBack', values);
  return say(down.every((id) => seen.includes(id)) ? 'nodesDied' : 'nodesDown', values);
}

/** Polls the nodes while the tab is visible. It uses HTTP, so the chat's connection never waits for it. */
function useClusterSummary(): ClusterSummary | null {
  const [cluster, setCluster] = useState<ClusterSummary | null>(null);

  const poll = async (): Promise<void> => {
    const reports: NodeReport[] = [];
    const failed: string[] = [];
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const requests = siteNodes().map(async ({ id, url }) => {
      try {
        const response = await fetch(`${url}/status`, { signal });
        if (response.ok) reports.push((await response.json()) as NodeReport);
      } catch {
        if (!signal.aborted) failed.push(id);
      }
    });

    await Promise.all(requests);
    setCluster((before) => assessCluster(before, reports, failed));
  };

  useAsyncEffect([], async (isCurrent) => {
    while (isCurrent()) {
      if (!document.hidden) await poll();
      await new Promise((resolve) => setTimeout(resolve, POLL_EVERY_MS));
    }
  });
  return cluster;
}
