// The child process of `CopyRunner`. It runs the seeds that its parent sends, on the source of a project
// copy.
import process from 'node:process';
import { serveRuns } from './serve-runs.ts';

await serveRuns(process.argv[2]);
