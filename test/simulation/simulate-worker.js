// A worker thread does not inherit its parent's TypeScript loader, so it registers its own.
import { register } from 'tsx/esm/api';

register();
const { work } = await import('./simulate-worker.ts');
work();
