/* `GET /set-up` tells `conclave doctor` whether the chat has an administrator whom alarms can reach. */

import type { FastifyInstance } from 'fastify';
import { isMailAddress } from '../../../chat/text/mail-addresses.ts';
import { hasFeature } from '../../../chat/version-table.ts';
import { admits } from './admin-guard.ts';
import type { PeopleSource } from './admin-source.ts';

/** It names nobody, because a bundle for support includes it. */
export interface SetUpFacts {
  readonly administrators: number;
  readonly administratorsWithAddress: number;
  /** Whether the link from `conclave init` can still make an administrator. */
  readonly isFirstInvitationOpen: boolean;
  readonly isEmailOn: boolean;
  readonly raisesAlarms: boolean;
}

export function addSetUpRoute(app: FastifyInstance, source: PeopleSource): void {
  app.get('/set-up', admits('operators'), (): SetUpFacts => {
    const { access, invitations, mailServer, rules } = source.views();
    const { administrators, administratorInvitation } = access;

    return {
      administrators: administrators.length,
      administratorsWithAddress: administrators.filter(({ mail }) => isMailAddress(mail)).length,
      isFirstInvitationOpen: invitations.some(({ number }) => number === administratorInvitation),
      isEmailOn: mailServer !== null,
      raisesAlarms: hasFeature(rules, 'alarms'),
    };
  });
}
