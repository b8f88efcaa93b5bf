// `npm run mutants`: plants known bugs in copies of the source, and checks that each one is caught.
import process from 'node:process';
import { register } from 'tsx/esm/api';

register();
const { main } = await import('./main.ts');
process.exitCode = await main(process.argv.slice(2));
