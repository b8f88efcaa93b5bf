/*
 * `conclave upgrade --hold` keeps a cluster from switching to a newer version of the chat's rules by itself.
 * That hold is stored as a shared setting, so it is part of every snapshot and backup. Release 1.2.0 keeps it
 * without reading it, and `conclave settings` hides it.
 */

/** The setting's value is the version at which the cluster stays. So a switch by hand ends the hold too. */
export const UPGRADE_HOLD = 'upgradeHold';

/** @param stored the shared settings, each as a JSON text. */
export const isUpgradeHeld = (stored: ReadonlyMap<string, string>, versionInUse: number): boolean =>
  stored.get(UPGRADE_HOLD) === JSON.stringify(versionInUse);
