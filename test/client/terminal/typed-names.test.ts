import { expect, it } from 'vitest';
import type { ClientReply } from '../../../src/client/client-types.ts';
import { withAddresses } from '../../../src/client/terminal/typed-names.ts';
import { Team } from '../../transport/pipe/team.ts';

const team = new Team();
team.ann.send('create|#sales', 'create|#Sales Leads|name=#leads', 'create|#Büro Süd|name=#sued');
team.ben.send('profile|name|Zoë Weiß');
team.cleo.send('profile|name|Ann Lee');

function request(line: string): Promise<ClientReply> {
  const lines = team.request(team.ann, line);
  const [code = '', text = ''] = lines.at(-1)?.split('|') ?? [];
  return Promise.resolve({ ticket: 1, number: 1, line, code, text, lines: lines.slice(0, -1) });
}

it.each([
  ['/to @zoe weiss: hi there', '/to ben hi there'],
  ['/to #BÜRO SÜD hi', '/to #sued hi'],
  ['/join büro süd', '/join #sued'],
  ['/join #Sales Leads', '/join #leads'],
  ['/invite Ann Lee', '/invite cleo'],
  ['/invite Zoë Weiß #sales', '/invite ben #sales'],
  ['/rank Zoë Weiß operator', '/rank ben operator'],
  ['/talk Zoë Weiß, cleo', '/talk ben cleo'],
  ['/history #Büro Süd 5', '/history #sued 5'],
  ['/history 5', '/history 5'],
  ['/to stranger hi', '/to stranger hi'],
  ['/to ben~7', '/to ben~7'],
  ['/topic Ann Lee', '/topic Ann Lee'],
])('the terminal reads %j as %j', async (typed, line) => {
  expect(await withAddresses(typed, request)).toBe(line);
});

it.each([
  ['/to #Sales Leads the bonus is cut', '"#Sales Leads" can mean #sales or #leads'],
  ['/to Ann Lee hi', '"Ann Lee" can mean @ann or @cleo'],
])('the terminal refuses %j with the candidates', async (typed, explain) => {
  expect(await withAddresses(typed, request)).toEqual({ explain });
});
