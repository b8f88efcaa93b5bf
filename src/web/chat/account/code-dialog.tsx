/* The dialog that asks for a code from an authenticator app, and first sets that app up if need be. */

import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { formatDateTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import { isGuestUser } from '../model/guests.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { setsUpApp, type CodeRequest } from '../session/code-prompt.ts';
import { importScript, type Script } from '../session/load-script.ts';
import { useStore } from '../session/store.ts';
import { Copyable, FormActions } from '../ui/dialog-parts.tsx';
import { Dialog, Field, Problem } from '../ui/elements.tsx';
import type * as QrEncoder from './qr-encoder.ts';

/** `bin/build/web.js` defines this constant. */
declare const QR_ENCODER: Script;

/** The white margin that the QR standard requires, in modules. */
const QUIET_ZONE = 4;
const SUBMIT_LABELS = {
  otp: 'signIn',
  enrol: 'turnOn',
  unenrol: 'turnOff',
  'move-factor': 'finishMove',
} as const;
const TITLES = {
  otp: 'secondFactor',
  enrol: 'setUpFactor',
  unenrol: 'secondFactor',
  'move-factor': 'moveFactor',
} as const;

export function CodeDialog({ session }: { readonly session: ChatSession }): JSX.Element | null {
  const request = useStore(session.codes.request);
  if (request === null) return null;

  const isEnrolling = setsUpApp(request.use);
  const state = session.state.value;
  return (
    <Dialog title={say(TITLES[request.use])} onClose={() => session.codes.close()}>
      {isEnrolling && state.account === null && <p>{say('factorIsRequired')}</p>}
      {isEnrolling && (
        <Enrolment
          {...request}
          issuer={state.teamName || location.hostname}
          mayHaveApps={!isGuestUser(state)}
        />
      )}
      <CodeForm {...request} />
    </Dialog>
  );
}

/** Apps show a code as `123 456`. */
const withoutSpaces = (typed: string): string => typed.replaceAll(/\s/g, '');
const isCode = (text: string): boolean => /^\d{6}$/.test(text);

/** A move takes both codes at once, after the scan, because the first would expire while the user scans. */
function CodeForm({ use, problem, answer }: CodeRequest): JSX.Element {
  const [typed, setTyped] = useState('');
  const [typedOld, setTypedOld] = useState('');
  const [isMalformed, setIsMalformed] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  const isMoving = use === 'move-factor';

  const submit = (event: Event): void => {
    event.preventDefault();
    if (answer === undefined) return;

    // The focus goes to the first field that lacks a code, so Enter leads from one field to the next.
    const [code, oldCode] = [withoutSpaces(typed), withoutSpaces(typedOld)];
    const lacksOldCode = isMoving && isCode(code) && !isCode(oldCode);
    if (isMoving) form.current?.querySelectorAll('input')[lacksOldCode ? 1 : 0]?.focus();
    setIsMalformed(lacksOldCode ? oldCode !== '' : !isCode(code));
    if (lacksOldCode || !isCode(code)) return;

    setTyped('');
    setTypedOld('');
    answer({ code, oldCode });
  };

  const codeField = { autocomplete: 'one-time-code', inputMode: 'numeric' } as const;
  return (
    <form class="stack" ref={form} onSubmit={submit}>
      <Field
        {...codeField}
        label={say(isMoving ? 'newCode' : 'factorCode')}
        value={typed}
        onInput={setTyped}
      />
      {isMoving && <Field {...codeField} label={say('oldCode')} value={typedOld} onInput={setTypedOld} />}
      <Problem text={isMalformed ? say('codeRule') : problem} />
      {!setsUpApp(use) && <p class="soft">{say('lostPhone')}</p>}
      <FormActions label={say(SUBMIT_LABELS[use])} isBusy={answer === undefined} />
    </form>
  );
}

interface EnrolmentProps extends CodeRequest {
  readonly issuer: string;
  /** False for a guest, who has no app passwords. */
  readonly mayHaveApps: boolean;
}

/** Offers the seed in three forms: to scan, to open in an app on this device, and to copy. */
function Enrolment({ use, name, seed, issuer, mayHaveApps }: EnrolmentProps): JSX.Element {
  // An app may overwrite an entry of the same name, and a move still needs a code of the old one.
  const isMoving = use === 'move-factor';
  const [shownAt] = useState(() => formatDateTime(new Date().toISOString()));
  const entry = isMoving ? `${name} (${shownAt.replaceAll(':', '.')})` : name;

  // Apps split the label at its first colon, even an encoded one.
  const label = encodeURIComponent(issuer.replaceAll(':', ''));
  const uri = `otpauth://totp/${label}:${encodeURIComponent(entry)}?secret=${seed}&issuer=${label}`;

  return (
    <>
      <div class="enrolment">
        <QrCode text={uri} />
        <div>
          <p>{say(isMoving ? 'moveScanHelp' : 'scanHelp')}</p>
          <a href={uri}>{say('openAuthenticator')}</a>
          <p class="soft">
            {say(isMoving ? 'moveEndsLogins' : 'factorEndsLogins')} {mayHaveApps && say('appsAreRevoked')}
          </p>
        </div>
      </div>
      <div class="field-form seed">
        <Copyable label={say('factorKey')} text={seed} />
      </div>
    </>
  );
}

/** It is dark on white in every theme, because many scanners cannot read an inverted code. */
function QrCode({ text }: { readonly text: string }): JSX.Element {
  const [encoder, setEncoder] = useState<typeof QrEncoder | 'loading' | null>('loading');
  useEffect(() => void importScript<typeof QrEncoder>(QR_ENCODER).then(setEncoder), []);
  if (encoder === null) return <Problem text={say('qrCodeFailed')} />;

  const rows = encoder === 'loading' ? [] : encoder.encode(text, { border: QUIET_ZONE }).data;
  const squares = rows.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : '')));
  return (
    <svg role="img" aria-label={say('qrCode')} viewBox={`0 0 ${rows.length} ${rows.length}`}>
      <rect width="100%" height="100%" fill="#fff" />
      <path d={squares.join('')} fill="#000" shape-rendering="crispEdges" />
    </svg>
  );
}
