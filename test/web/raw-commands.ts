import type { RealCluster } from '../support/real-cluster.ts';

/**
 * Opens a raw connection. The returned function sends commands, and resolves with the lines of their
 * replies. It tags each command with `#x`. A reply consists of `#x|+|…` lines and a final `#x|ok|…`.
 */
export async function connectRaw(cluster: RealCluster) {
  const client = await cluster.connect('n1');
  return async (...commands: readonly string[]): Promise<readonly string[]> => {
    client.write(commands.map((command) => `#x|${command}\n`).join(''));
    const replies: string[] = [];
    for (let pending = commands.length; pending > 0;) {
      const line = await client.nextLine();
      if (!line.startsWith('#x|')) continue;
      if (!/^#x\|(ok|\+)\|/.test(line)) throw new Error(line);
      if (line.startsWith('#x|ok|')) pending -= 1;
      replies.push(line.replace(/^#x\|[^|]+\|/, ''));
    }
    return replies;
  };
}
