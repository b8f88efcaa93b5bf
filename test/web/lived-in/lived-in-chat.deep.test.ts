/* Checks what other tests assume about the lived-in chat. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../../support/real-cluster.ts';
import { fillLivedInChat, type LivedInChat } from './lived-in-chat.ts';

/** What differs between two runs: times, and the addresses of files. */
const VARYING = /\d{4}-\d\d-\d\dT[\d:.]+Z|http:\/\/127\.0\.0\.1\S+/g;

describe('lived-in chat', () => {
  const clusters: RealCluster[] = [];
  const fill = async (): Promise<LivedInChat> => {
    const cluster = await RealCluster.launch({ nodes: 1 });
    clusters.push(cluster);
    return fillLivedInChat(cluster);
  };

  let chat: LivedInChat;
  beforeAll(async () => {
    chat = await fill();
  });
  afterAll(async () => {
    await Promise.all(clusters.map((cluster) => cluster.remove()));
  });

  it('leaves unread messages in exactly the conversations that it names', async () => {
    const lines = await chat.accounts.ask(chat.hero.name, 'chats');
    const unread = lines.filter((line) => /;unread=[1-9]/.test(line)).map((line) => line.split('|')[0]);

    expect(new Set(unread)).toEqual(
      new Set([...chat.unreadRooms, ...chat.unreadPartners, ...chat.unreadGroups]),
    );
  });

  it('mentions the hero in each thread that it names for that', async () => {
    expect(chat.threadsWithMention).toHaveLength(10);
    for (const { id } of chat.threadsWithMention) {
      const lines = await chat.accounts.ask(chat.hero.name, `thread|${id}`);
      expect(lines.filter((line) => line.includes('|@mia '))).toHaveLength(1);
    }
  });

  it('is the same in a second run, apart from dates', async () => {
    const contentOf = async ({ accounts, hero, heroRooms, partners, unreadGroups }: LivedInChat) => {
      const conversations = [...heroRooms.map(({ name }) => name), ...partners, ...unreadGroups];
      const queries = ['chats', 'activity', 'later', ...conversations.map((name) => `history|${name}|100`)];
      const replies = await accounts.askAll(hero.name, queries);
      return replies.flat().map((line) => line.replaceAll(VARYING, ''));
    };

    expect(await contentOf(await fill())).toEqual(await contentOf(chat));
  });

  it('throws if a command is refused', async () => {
    await expect(chat.accounts.post('layla', '#nowhere', 'hello')).rejects.toThrow('refused as not-found');
  });
});
