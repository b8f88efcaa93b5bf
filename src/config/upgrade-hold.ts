/*
 * The hold on the automatic switch of the rules. It is stored among the shared settings, so it is part of
 * every snapshot and backup, and release 1.2.0 keeps it without reading it. `conclave settings` hides it.
 */

/** Its value is the version at which the cluster stays. So `conclave upgrade` ends the hold too. */
export const UPGRADE_HOLD = 'upgradeHold';

/** @param stored the shared settings, each as a JSON text. */
export const isUpgradeHeld = (stored: ReadonlyMap<string, string>, versionInUse: number): boolean =>
  stored.get(UPGRADE_HOLD) === JSON.stringify(versionInUse);
