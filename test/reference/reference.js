#!/usr/bin/env node
// `npm run reference`: writes the generated pages of docs/reference.
import { writeFileSync } from 'node:fs';
import { registerTypeScript } from '../../bin/typescript.js';

registerTypeScript();
const { PAGES, generatePage, pagePath } = await import('./pages.ts');
for (const name of Object.keys(PAGES)) writeFileSync(pagePath(name), await generatePage(name));
