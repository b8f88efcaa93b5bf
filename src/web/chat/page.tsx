/*
 * The chat page loads in three parts, so that the first visit stays small:
 * 1. This one, with the session and the sign-in card.
 * 2. `view/inside.tsx`, with the conversations, at the first input or sign-in.
 * 3. `pieces.ts`, with the rest. Its node may be gone by then: `later.tsx` wraps a component from it, and reports a failed load.
 *
 * English is bundled. Each other language in `words` is built into two JSON files, loaded from any node: `first` before drawing, `rest` with part 3.
 */
import { options, render, type JSX } from 'preact';
import { browserStorage } from './session/device-storage.ts';
import { Tab } from './session/tab.ts';
import { followTheme } from './session/theme.ts';
import { trustedScriptUrl } from '../shared/connections/open-connection.ts';
import { language, loadWords, say } from './words/say.ts';
import { useEffect } from 'preact/hooks';
import { Button } from '../shared/controls.tsx';
import { useStore } from './session/store.ts';
import { Inside, ConnectionBanner, preloadOnInput } from './later.tsx';
import { resetLink } from './account/arrival.ts';
import { SignIn } from './account/sign-in.tsx';

// Runs effects right after their render, instead of after the next paint. Otherwise a key press or a link can come in between, and an effect
// misses it, moves the focus away from it, or overwrites its address.
options.requestAnimationFrame = queueMicrotask;
document.documentElement.lang = language;
followTheme();
const [tab] = await Promise.all([
  Tab.open(browserStorage('localStorage'), browserStorage('sessionStorage')),
  loadWords('first'),
]);
const root = document.getElementById('page');
if (root !== null) render(<App tab={tab} />, root);
void registerServiceWorker();

/** Lets the browser cache the page, where it can. */
async function registerServiceWorker(): Promise<void> {
  if (!('serviceWorker' in navigator)) return;
  try {
    await navigator.serviceWorker.register(trustedScriptUrl('/service-worker.js'));
  } catch {
    // Private windows may not allow service workers.
  }
}

/** The whole page. */
function App({ tab }: { readonly tab: Tab }): JSX.Element {
  const state = useStore(tab.session.state);
  const passwordReset = useStore(resetLink);
  const isSignedOut = state.account === null;
  useEffect(() => {
    if (isSignedOut) preloadOnInput();
  }, [isSignedOut]);
  if (state.link.kind === 'stopped')
    return (
      <main class="sign-in">
        <div class="card">
          <h1>Conclave</h1>
          <p>{state.link.why}</p>
          {/* Shows the refused texts, because the browser may not have saved them. */}
          {state.refused.map(({ text }) => (
            <pre key={text}>{text}</pre>
          ))}
          <Button variant="primary" onClick={() => location.reload()}>
            {say('useItHere')}
          </Button>
        </div>
      </main>
    );
  // A password reset link also works for a user who is signed in.
  if (state.account === null || passwordReset !== null)
    return (
      <>
        <ConnectionBanner link={state.link} waiting={0} />
        <SignIn tab={tab} notice={state.notice} queue={state.queue} />
      </>
    );
  return <Inside tab={tab} state={state} />;
}
