#!/usr/bin/env node
// `npm run reference`: writes every file that is generated from the source.
import { writeFileSync } from 'node:fs';
import { registerTypeScript } from '../../bin/typescript.js';

registerTypeScript();
const { GENERATED_FILES } = await import('./generated-files.ts');
for (const { url, generate } of GENERATED_FILES) writeFileSync(url, await generate());
