// The child process of `CopyRunner`. It runs the seeds that its parent sends, on the source of a project
// copy.
import process from 'node:process';

// Where Node strips types itself, it loads a new copy much faster than tsx, whose cache goes by path.
if (!process.features.typescript) (await import('tsx/esm/api')).register();
const { serveRuns } = await import('./serve-runs.ts');
await serveRuns(process.argv[2]);
