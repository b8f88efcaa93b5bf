/*
 * Interprets the user records of a Slack export. The export also lists people from other workspaces, and does
 * not say which workspace it is of, so that is inferred from the users. Slack's records call a workspace a
 * "team". Enterprise Grid is an organization of several workspaces.
 */

import { fieldsOf, truncatedName, textOf, textsOf, type ArchivePerson, type Fields } from './archive.ts';

export const SLACKBOT = 'USLACKBOT';

/**
 * Sorts users into the importer's categories: `here` for an active, regular member of the exported workspace
 * or organization, `left` for a deactivated one, and `guest`, `external` or `bot`.
 */
export class UserClassifier {
  /** The ID of the exported workspace. Empty if no user has one. */
  readonly team: string;
  /** The IDs of all workspaces in the export. Only an Enterprise Grid export has several. */
  readonly #teams: ReadonlySet<string>;
  /** The ID of the Enterprise Grid organization, if the export covers all of it. */
  readonly #organization: string;

  /**
   * @param workspaces the users of each workspace in an Enterprise Grid export.
   * @param isOrganization whether the export covers a whole organization.
   */
  constructor(users: readonly Fields[], workspaces: readonly (readonly Fields[])[], isOrganization: boolean) {
    const typical = typicalMember(users);
    this.team = teamOf(typical);
    this.#teams = new Set([this.team, ...workspaces.map((it) => teamOf(typicalMember(it)))]);
    this.#organization = isOrganization ? textOf(enterpriseOf(typical)['enterprise_id']) : '';
  }

  /** Converts a user record; null if it has no ID or no name. */
  personOf(user: Fields): ArchivePerson | null {
    const id = textOf(user['id']);
    const profile = fieldsOf(user['profile']);
    const nameCandidates = [profile['display_name'], profile['real_name'], user['real_name']];
    const displayName = nameCandidates.map(truncatedName).find((it) => it.trim() !== '') ?? '';
    const name = truncatedName(user['name']) || displayName;
    if (id === '' || name === '') return null;
    return { id, name, displayName, mail: textOf(profile['email']), category: this.#categoryOf(user) };
  }

  #categoryOf(user: Fields): ArchivePerson['category'] {
    if (user['id'] === SLACKBOT || hasFlag(user, 'is_bot', 'is_app_user', 'is_workflow_bot')) return 'bot';
    if (hasFlag(user, 'deleted', 'is_forgotten', 'suspended')) return 'left';
    if (isGuest(user)) return 'guest';
    return isExternal(user) || !this.#isInWorkspace(user) ? 'external' : 'here';
  }

  /**
   * Whether the user belongs to the exported organization, or to one of the exported workspaces. A user whose
   * record names no team is assumed to.
   */
  #isInWorkspace(user: Fields): boolean {
    const { enterprise_id: organization, teams } = enterpriseOf(user);
    const ownTeam = teamOf(user);
    if (ownTeam === '') return true;

    // A record may have the organization's ID in place of a team's.
    const isInOrganization =
      this.#organization !== '' && [organization, ownTeam].includes(this.#organization);
    return isInOrganization || [ownTeam, ...textsOf(teams)].some((team) => this.#teams.has(team));
  }
}

/**
 * Whether one of the flags is set. An unexpected value counts as set, because most of them restrict access.
 */
export const hasFlag = (record: Fields, ...flags: readonly string[]): boolean =>
  flags.some((flag) => Boolean(record[flag]) && record[flag] !== 'false');

export const isGuest = (user: Fields): boolean => hasFlag(user, 'is_restricted', 'is_ultra_restricted');

const isExternal = (user: Fields): boolean =>
  hasFlag(user, 'is_stranger', 'is_external', 'is_profile_only_user');

export const teamOf = (user: Fields): string =>
  textOf(user['team_id']) || textOf(fieldsOf(user['profile'])['team']);

const enterpriseOf = (user: Fields): Fields => fieldsOf(user['enterprise_user']);

/**
 * Returns a representative user of the exported workspace, which is taken to be the largest team. If some
 * teams have an admin, only those are considered. A user whose record names the organization is preferred.
 */
function typicalMember(users: readonly Fields[]): Fields {
  const candidates = users.filter((user) => teamOf(user) !== '' && !isExternal(user));
  const teamsWithAdmins = new Set(candidates.filter((user) => adminRank(user) > 0).map(teamOf));

  const sizeByTeam = new Map<string, number>();
  for (const team of candidates.map(teamOf))
    if (teamsWithAdmins.size === 0 || teamsWithAdmins.has(team))
      sizeByTeam.set(team, (sizeByTeam.get(team) ?? 0) + 1);
  const largestFirst = [...sizeByTeam].sort(([, a], [, b]) => b - a);
  const [team] = largestFirst[0] ?? [];

  const members = candidates.filter((user) => teamOf(user) === team);
  return members.find((user) => textOf(enterpriseOf(user)['enterprise_id']) !== '') ?? members[0] ?? {};
}

/** 3 for the primary owner, 2 for an owner, 1 for an admin, otherwise 0. */
const adminRank = (user: Fields): number =>
  ['is_admin', 'is_owner', 'is_primary_owner'].findLastIndex(
    (flag) => user[flag] === true || enterpriseOf(user)[flag] === true,
  ) + 1;

/** The IDs of the owners and admins, highest rank first. */
export const adminsAmong = (users: readonly Fields[]): readonly string[] =>
  users
    .filter((user) => adminRank(user) > 0)
    .sort((a, b) => adminRank(b) - adminRank(a))
    .map((user) => textOf(user['id']));
