import type { RelayEvent, OpenRequest, RelayCommand } from './open-connection.ts';

const TYPES = ['open', 'message', 'error', 'close'] as const;

/*
 * Relays connections to nodes that were added after the page loaded. The page's Content Security Policy is
 * fixed at load time and blocks them, but this worker is served with a current policy of its own. See
 * `open-connection.ts`.
 */
addEventListener('message', ({ data: { kind, url }, ports: [port] }: MessageEvent<OpenRequest>) => {
  if (port === undefined) return;
  const connection = kind === 'socket' ? new WebSocket(url) : new EventSource(url);
  for (const type of TYPES)
    connection.addEventListener(type, (event) => {
      const data = event instanceof MessageEvent ? String(event.data) : null;
      port.postMessage({ type, data, readyState: connection.readyState } satisfies RelayEvent);
    });
  port.addEventListener('message', ({ data }: MessageEvent<RelayCommand>) => {
    if (data === null) connection.close();
    else if (connection instanceof WebSocket) connection.send(data);
  });
  port.start();
});
