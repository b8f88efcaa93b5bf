import { registerTypeScript } from '../../bin/typescript.js';

registerTypeScript();
const { main } = await import('../../src/cli/main.ts');
const { NEXT_RELEASE } = await import('./next-release.ts');
await main(process.argv, NEXT_RELEASE);
