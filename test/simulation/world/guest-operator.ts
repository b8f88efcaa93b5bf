import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { invitationKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { GUEST_ROOMS } from '../clients/guest-workload.ts';
import type { Stream } from './dice.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

const EVERY_MS = 30;
const DAY_MS = 86_400_000;

/** A simulated operator who invites a guest to a room, and repeats that until the guest has signed up. */
export class GuestOperator {
  readonly #world: World;
  readonly #stream: Stream;
  /** Each attempt has its own code, because its room may differ. */
  readonly #codes: string[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#stream = world.dice.of('guest operator');
  }

  /** The code of a committed invitation whose room still exists. */
  get validCode(): string | undefined {
    const { guestInvitations } = this.#world.model.conversations!;
    return this.#codes.find((code) => guestInvitations.get(invitationKeyOf(code))?.status === 'living');
  }

  begin(): void {
    this.#world.in(this.#stream.skewed(EVERY_MS * MS), () => {
      if (!this.#world.isFaultPhase) return;
      this.#act();
      this.begin();
    });
  }

  #act(): void {
    const { servingHosts, clients } = this.#world;
    if (servingHosts.length === 0) return;

    // A guest rules out open sign-up, so the clients with accounts of their own must have created them.
    const { model } = this.#world;
    const owners = clients.filter(({ kind }) => kind === 'certain' || kind === 'device');
    if (owners.some(({ account }) => model.accountCalled(account) === undefined)) return;

    const { guests, rooms } = model.conversations!;
    const guestRoom = GUEST_ROOMS.find((name) => rooms.some((room) => room.name === name));
    if (guests.size > 0 || this.validCode !== undefined || guestRoom === undefined) return;

    const code = `code-for-a-guest-${this.#codes.length}`;
    this.#codes.push(code);
    const commands: readonly OperatorCommand[] = [
      { kind: 'registration', registration: 'invited' },
      { kind: 'invite', key: invitationKeyOf(code), uses: 1, forMs: DAY_MS, note: '', guestRoom },
    ];
    const host = this.#stream.pick(servingHosts);
    this.#world.record({ kind: 'operator', what: `invites a guest to ${guestRoom} at ${host.id}` });
    host.act(({ service }) => {
      for (const command of commands) service.nodeCommands.operate('keeper', command, () => undefined);
    });
  }
}
