#!/usr/bin/env node
// Loads TypeScript in this process, as bin/conclave.js does.
import { registerTypeScript } from '../../bin/typescript.js';

registerTypeScript();
const { main } = await import('./releases-main.ts');
await main(process.argv);
