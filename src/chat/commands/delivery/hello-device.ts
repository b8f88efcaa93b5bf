import { defineInternalCommand } from '../../rules/command.ts';
import { client as clientField, whole } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { helloAs } from './hello.ts';

/**
 * The form `hello|clientId|n|device` of `hello`. It identifies the client as a device, which receives all its
 * account's conversations. `floor` is `n`, the lowest request number whose reply the client still lacks.
 */
export const helloDevice = defineInternalCommand('hello-device', {
  code: 22,
  fields: { client: clientField, floor: whole },
  sender: 'connection',
  sinceVersion: VERSION_WITH.devices,
  decide: (state, source, { client, floor }) => helloAs('device', state, source, client, floor),
});
