/* The invitation to try a failover, for somebody who runs a whole cluster with `conclave up`. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { siteNodes } from '../../shared/connections/open-connection.ts';
import { say } from '../i18n/say.ts';
import type { ConnectionState } from '../model/chat-state.ts';
import { browserStorage } from '../session/device-storage.ts';
import { isLoopback, pageSetting } from '../session/page-parameters.ts';
import { IconButton } from '../ui/elements.tsx';

const DISMISSED_KEY = 'conclave.failover-tip';
/** A smaller cluster stops when a node dies. */
const MIN_NODES = 3;

/** Shows the invitation until it is dismissed. Visitors from other machines never see it. */
export function FailoverTip({ connection }: { readonly connection: ConnectionState }): JSX.Element | null {
  const storage = browserStorage('localStorage');
  const [isDismissed, setIsDismissed] = useState(() => storage.getItem(DISMISSED_KEY) !== null);
  if (isDismissed || pageSetting('started-by') !== 'up' || !isLoopback()) return null;

  const nodes = siteNodes();
  if (nodes.length < MIN_NODES) return null;

  const dismiss = (): void => {
    storage.setItem(DISMISSED_KEY, 'dismissed');
    setIsDismissed(true);
  };

  // The link leads to the connected node, because the one that served this page may be dead by now. It must
  // not be the link with the buttons, or everybody who can load the chat could kill nodes.
  const node = connection.kind === 'connected' ? nodes.find(({ id }) => id === connection.node) : undefined;
  return (
    <div class="failover-tip">
      <div>
        <strong>{say('Kill a server, and keep typing')}</strong>
        <p>{say('failoverTip', { n: nodes.length })}</p>
        <p>
          {node === undefined ? say('notConnected') : say('connectedTo', { node: node.id })}{' '}
          <a href={`${node?.url ?? ''}/cluster`} target="_blank" rel="noreferrer">
            {say('seeCluster')}
          </a>
        </p>
      </div>
      <IconButton icon="close" label={say('Hide this tip')} onClick={dismiss} />
    </div>
  );
}
