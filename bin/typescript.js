import { register } from 'tsx/esm/api';

/** Lets this process import TypeScript without a build. */
export function registerTypeScript() {
  register();
}
