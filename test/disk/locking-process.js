// Usage: `node locking-process.js FOLDER`. Locks the folder, prints its PID and keeps running, or prints the
// error.
import { registerTypeScript } from '../../bin/typescript.js';

registerTypeScript();
const { lockFolder } = await import('../../src/disk/folder-lock.ts');

try {
  lockFolder(process.argv[2]);
  process.stdout.write(`locked by ${process.pid}\n`);
  setInterval(() => undefined, 1_000);
} catch (error) {
  process.stdout.write(`${error.message}\n`);
}
