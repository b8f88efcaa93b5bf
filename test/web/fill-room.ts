import type { RealCluster } from '../support/real-cluster.ts';

interface RoomSize {
  readonly room: string;
  readonly members: number;
  readonly lines: number;
}

/**
 * How many members send their commands before the replies are read. With more, commands could time out in the
 * node's queue.
 */
const MEMBERS_PER_BATCH = 10;

/**
 * Creates a room with the messages `line 1`, `line 2`, …, split evenly among its members. New members can
 * read its whole history.
 */
export async function fillRoom(cluster: RealCluster, { room, members, lines }: RoomSize): Promise<void> {
  const client = await cluster.connect(await cluster.leader());
  const linesPerMember = lines / members;
  for (let first = 0; first < members; first += MEMBERS_PER_BATCH) {
    const commands = Array.from({ length: MEMBERS_PER_BATCH }, (_, index) => first + index).flatMap(
      (member) => [
        `1|m${member}`,
        member === 0 ? `create|${room}|all` : `join|${room}`,
        ...Array.from(
          { length: linesPerMember },
          (_, index) => `3|${room}|line ${member * linesPerMember + index + 1}`,
        ),
      ],
    );
    client.write(commands.map((command) => `#x|${command}\n`).join(''));
    for (let replies = 0; replies < commands.length;) {
      const line = await client.nextLine();
      if (line.startsWith('#x|ok|')) replies += 1;
      else if (!line.startsWith('#x|+|')) throw new Error(line);
    }
  }
}
