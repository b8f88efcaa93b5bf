import { withoutYielding } from '../../../src/base/work.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { CODE, RefusingUsers } from '../conversations/refusing-users.ts';
import { blocking } from '../views/blocking-views.ts';

/** Ann, bob and the webhook `disk` are in #hall, and eve is not. Bob is the only member of `@oncall`. */
export class UserGroupUsers extends RefusingUsers {
  static override readonly version = NEWEST;

  constructor() {
    super();
    this.type('ann', `hook|#hall|disk|${CODE}`);
    this.typeAll('bob', 'join|#hall', 'user-group|oncall|bob|yes');
  }

  /** Each user group as `name: members`. */
  userGroups(): readonly string[] {
    const all = withoutYielding(this.views.userGroups(this.account('ann')));
    return all.map(({ name, members }) => `${name}: ${members.join()}`);
  }

  unreadMentions(name: string): number | undefined {
    return blocking(this.views).chatByName(this.account(name), '#hall')?.notifications.mentions;
  }
}
