// Adapts Conclave to an external harness that compares replicated systems. The harness expects name, note and
// start({ dir }) -> { nodes: [{ id, pid, port }], leader(), connect(id), killNow(id), restart(id), count(),
// stop() }. A client has send(payload, callback), dead and close(). An acknowledged message is durable on a
// majority and applied.
import { register } from 'tsx/esm/api';

register();
const { adapter } = await import('./peer-adapter.ts');

export const { name, note, start } = adapter;
